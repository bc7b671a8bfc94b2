package io.millrace.proxy.config.policy;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The policies of a listener or route, and the one place where the two are merged. A route's include its action, unless
 * it forwards to one pool.
 *
 * @param byType in the order of their keys
 * @param pools the names of the pools that they use
 */
@NullMarked
public record Policies(Map<PolicyKey<?, ?>, PolicyConfig> byType, Set<String> pools) {

    public static final Policies NONE = new Policies(Map.of(), Set.of());

    public Policies {
        byType = Collections.unmodifiableMap(new LinkedHashMap<>(byType));
        pools = Set.copyOf(pools);
    }

    public Collection<PolicyConfig> all() {
        return byType.values();
    }

    /** Whether the action sends requests over FastCGI. */
    public boolean speaksFastCgi() {
        return !byType.isEmpty() && byType.keySet().iterator().next().speaksFastCgi();
    }

    /** Null if the policy is absent or {@code off}. */
    @SuppressWarnings("unchecked") // The type has built every value that is not off.
    public <C extends PolicyConfig> @Nullable C of(PolicyKey<?, C> type) {
        PolicyConfig config = byType.get(type);
        return config == null || config.isOff() ? null : (C) config;
    }

    /** Whether a route with these policies replaces the listener's of this type, or switches it off. */
    public boolean overrides(PolicyKey<?, ?> type) {
        PolicyConfig own = byType.get(type);
        return own != null && (own.isOff() || type.merge() == PolicyKey.Merge.REPLACE);
    }

    /** Those of the listener that apply on a route with these policies. */
    public Map<PolicyKey<?, ?>, PolicyConfig> inheritedFrom(Policies listener) {
        Map<PolicyKey<?, ?>, PolicyConfig> inherited = new LinkedHashMap<>(listener.byType);
        inherited.keySet().removeIf(this::overrides);
        return inherited;
    }

    /** The settings to compile for a route with these policies. They leave out a listener's that is shared. */
    public <C extends PolicyConfig> @Nullable C mergedWith(Policies listener, PolicyKey<?, C> type) {
        C own = of(type);
        C inherited = overrides(type) || type.merge() == PolicyKey.Merge.ADD ? null : listener.of(type);
        if (own == null) {
            return inherited;
        }
        return inherited == null ? own : type.combine(inherited, own);
    }
}
