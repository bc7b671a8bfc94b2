package io.millrace.proxy.config.schema;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a feature adds to the configuration file. The methods get the values of the whole file. */
@NullMarked
public interface FeatureSpec extends Extension {

    /** A core section that features can add keys to. */
    enum Place {
        TOP_LEVEL,
        LISTENER,
        /** The {@code tls} section of a listener. */
        TLS,
        POOL,
        ZONE,
        ENDPOINT
    }

    default List<Key<?>> keys(Place place) {
        return List.of();
    }

    /** The top-level key with which a file needs no listeners, if the feature has one. */
    default @Nullable Key<?> standaloneKey() {
        return null;
    }

    /** The top-level key with which a file may have more values than others, if the feature has one. */
    default @Nullable Key<?> largeKey() {
        return null;
    }

    /** The key of a pool with which it finds endpoints at run time and need not list any, if the feature has one. */
    default @Nullable Key<?> discoveryKey() {
        return null;
    }

    /** The top-level key with which it adds routes and certificates to listeners at run time, if the feature has one. */
    default @Nullable Key<?> routingKey() {
        return null;
    }

    /** The names of those listeners. They use file order, and need neither routes nor certificates of their own. */
    default List<String> routedListeners(Values root) {
        return List.of();
    }

    /** The addresses that it binds on TCP and UDP, which no listener may use. */
    default List<Located<InetSocketAddress>> binds(Values root) {
        return List.of();
    }

    /** Checks the rules between values, after those of the core. A value that was refused is null. */
    default void check(Values root, Reading reading) {}

    /** Builds its settings from a file without problems, for {@code Config.find}; null if it has none. */
    default @Nullable Record build(Values root, Reading reading) {
        return null;
    }

    /** The keys that all features add to a section. */
    static Stream<Key<?>> allKeys(Place place) {
        return Extensions.of(FeatureSpec.class).stream().flatMap(feature -> feature.keys(place).stream());
    }
}
