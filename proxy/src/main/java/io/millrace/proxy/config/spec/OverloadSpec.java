package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.OverloadConfig;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The pool keys that make up an {@link OverloadConfig}, the key {@code priority}, and their warnings. */
@NullMarked
public final class OverloadSpec {

    private static final Key<Boolean> SPILL = Key.optional(
            "spill",
            Scalars.bool(),
            "true, unless the pool hashes, or has overprovisioning: off or failback: manual",
            "Send requests that the active tier cannot take to the next tier before shedding any");

    static final Key<Values> OVERLOAD = Key.optional(
            "overload",
            new OffOr(new Section(List.of(SPILL))),
            "off",
            "Overload control for HTTP: on learns a concurrency limit for each endpoint, sheds the excess by priority,"
                    + " and fails over from slow endpoints and zones");

    public static final Key<Priority> PRIORITY = Key.optional(
            "priority",
            Scalars.oneOf(Priority.class),
            "normal, or on a route the listener's",
            "A pool with overload sheds low requests first and high requests last (http only)");

    private OverloadSpec() {}

    /** Warns of keys that do not do what they suggest, in a file without errors. */
    static void warn(Values root, List<ListenerConfig> listeners, Set<String> httpPools, Reading reading) {
        Set<String> tcpPools =
                ConfigSpec.poolsOf(listeners, protocol -> protocol != Protocol.UDP && !protocol.speaksHttp());
        Set<String> controlled = new HashSet<>();
        for (Located<Values> each : root.items(ConfigSpec.POOLS)) {
            Values pool = each.value();
            if (pool.of(OVERLOAD) == null) {
                continue;
            }
            String name = pool.of(PoolSpec.NAME);
            controlled.add(name);
            boolean spill = Boolean.TRUE.equals(pool.of(OVERLOAD).of(SPILL));
            // In a TCP pool it only keeps a busy endpoint from failing its health check.
            boolean keepsBusy = tcpPools.contains(name) && pool.of(PoolSpec.HEALTH_CHECK) != null;
            if (!httpPools.contains(name) && (spill || !keepsBusy)) {
                reading.warn(
                        pool.located(OVERLOAD).spot(),
                        "no http or https listener uses this pool, so no limit is learned and nothing is shed or spilled;"
                                + " to limit TCP connections, set limits.per-endpoint");
            } else if (spill) {
                warnOfSpill(pool, reading);
            }
        }
        root.items(ConfigSpec.LISTENERS)
                .forEach(listener -> warnOfPriorities(root, listener.value(), controlled, reading));
    }

    private static void warnOfSpill(Values pool, Reading reading) {
        Spot spill = pool.of(OVERLOAD).located(SPILL).spot();
        long tiers = PoolSpec.zones(pool).stream()
                .map(zone -> PoolSpec.tier(zone.value()))
                .distinct()
                .count();
        if (tiers < 2 && !PoolSpec.discovers(pool)) {
            reading.warn(spill, "spill has no effect without a second tier; add a zone with role: backup");
        } else if (pool.of(PoolSpec.FAILOVER).of(FailoverSpec.OVERPROVISIONING) == 0) {
            reading.warn(
                    spill,
                    "spill uses two tiers at once, although failover.overprovisioning is off;"
                            + " remove spill if only one tier may be active");
        }
    }

    private static void warnOfPriorities(Values root, Values listener, Set<String> controlled, Reading reading) {
        if (PolicySpec.listenerPools(listener).map(Located::value).anyMatch(controlled::contains)) {
            return;
        }
        Predicate<Located<Values>> isControlled = route ->
                PolicySpec.routePools(route.value()).map(Located::value).anyMatch(controlled::contains);
        ConfigSpec.routesWithPolicies(root, listener, reading).stream()
                .filter(route -> route.value().says(PRIORITY) && !isControlled.test(route))
                .forEach(route -> warnOfPriority(route.value(), reading));
        if (listener.says(PRIORITY)
                && listener.items(ListenerSpec.ROUTES).stream().noneMatch(isControlled)) {
            warnOfPriority(listener, reading);
        }
    }

    private static void warnOfPriority(Values owner, Reading reading) {
        reading.warn(
                owner.located(PRIORITY).spot(),
                "priority has no effect unless these requests go to a pool with overload: on;"
                        + " it does not change which route matches");
    }

    static @Nullable OverloadConfig build(Values pool, boolean spillByDefault) {
        Values overload = pool.of(OVERLOAD);
        return overload == null
                ? null
                : new OverloadConfig(Objects.requireNonNullElse(overload.of(SPILL), spillByDefault));
    }
}
