package io.millrace.proxy.config.policy;

import io.millrace.proxy.config.schema.Extension;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What the reader of a configuration needs to know of a route policy or action. Extend {@code PolicyType}, which adds
 * the compiler.
 *
 * @param <V> the value of the key
 * @param <C> the settings that are built from it
 */
@NullMarked
public interface PolicyKey<V, C extends PolicyConfig> extends Extension {

    /**
     * When a policy runs. Within a phase, what the listener adds comes first, and then the order of the list of
     * features holds. A policy may see both the request and the response; its phase orders both.
     */
    enum Phase {
        /** Serves the request in place of {@code pool}, after all request filters. A route has exactly one action. */
        ACTION,
        /** Decides whether a request may pass, even one that matches no route. */
        GUARD,
        /** Checks or changes a request that has passed the guards. */
        REQUEST,
        /** Acts on the way to the backend. */
        FORWARDING,
        /** May replace a response, so it precedes the edits. */
        CONTENT,
        /** Edits a response. */
        RESPONSE
    }

    /** What applies when both a listener and its route have the key. */
    enum Merge {
        /** Listeners do not have the key. */
        ROUTE_ONLY,
        /** Both, unless the route says {@code off}. All routes share the state and counters of the listener's. */
        ADD,
        /** Only the route's. */
        REPLACE,
        /** One policy, made by {@link PolicyKey#combine}. */
        COMBINE
    }

    Key<V> key();

    Phase phase();

    Merge merge();

    /** Called only for a file without problems. */
    C build(V value);

    /** The same for a policy that also needs other keys of its listener or route. */
    default C build(V value, Values owner) {
        return build(value);
    }

    /** The settings to compile for a route with these policies; null for none. */
    default @Nullable C effective(Policies route, Policies listener) {
        return route.mergedWith(listener, this);
    }

    /** For an action, whether it stands beside {@code pool}, which then speaks FastCGI. */
    default boolean speaksFastCgi() {
        return false;
    }

    /** Checks the rules between the parts of a value. A part that was refused is null. */
    default void check(Located<V> value, Reading reading) {}

    /** Checks the rules between this key and the others of a listener or route that has it. */
    default void checkOwner(Values owner, Reading reading) {}

    /** The pools that a value names. The reader checks that they exist, and prepares them for HTTP. */
    default List<Located<String>> pools(V value) {
        return List.of();
    }

    /** Whether it verifies a token, whose claims other policies can then use. */
    default boolean providesClaims(V value) {
        return false;
    }

    /** Whether it needs the claims of a token. The reader checks that some policy provides them. */
    default boolean usesClaims(V value) {
        return false;
    }

    /** What a route has that sets this section to {@code off}; null if that equals leaving it out. */
    default @Nullable PolicyConfig off() {
        // A guard can also come from another route.
        boolean inherited = phase() == Phase.GUARD || (merge() != Merge.ROUTE_ONLY && phase() != Phase.ACTION);
        return inherited ? new PolicyOff(key().name()) : null;
    }

    /** The settings of a route whose listener has some too. Override it for {@link Merge#COMBINE}. */
    default C combine(C listener, C route) {
        return route;
    }

    /** For an action, whether routes by server name can have it. Its settings are then a {@code ConnectionAction}. */
    default boolean servesConnections() {
        return false;
    }

    /** For an action, whether a changed path has an effect on it. */
    default boolean usesPath() {
        return true;
    }
}
