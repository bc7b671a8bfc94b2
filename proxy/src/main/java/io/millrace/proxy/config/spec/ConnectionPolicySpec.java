package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ConnectionPolicy;
import io.millrace.proxy.config.ConnectionPolicy.CloseOn;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The pool keys that make up a {@link ConnectionPolicy}. */
@NullMarked
final class ConnectionPolicySpec {

    private static final Key<Duration> WINDOW = Key.withDefault(
            "window",
            Scalars.duration("100ms", "1m"),
            "3s",
            "How long to retry connects after an endpoint's first refusal, within connect-budget");
    private static final Key<Integer> MAX_WAITING = Key.withDefault(
            "max-waiting",
            Scalars.whole(1, 100_000),
            "1024",
            "Maximum requests and connections that wait at once. Further ones are rejected");

    static final Key<Values> CONNECT_RETRY = new Key<>(
            "connect-retry",
            new OffOr(new Section(List.of(WINDOW, MAX_WAITING))),
            false,
            Values.NONE,
            null,
            "Wait for a restarting endpoint when no other can be reached; off fails at once");
    static final Key<Boolean> CLOSE_ON_DOWN =
            Key.withDefault("close-on-down", Scalars.bool(), "false", "Adds down to close-on");
    static final Key<List<Located<CloseOn>>> CLOSE_ON = Key.optional(
            "close-on",
            new ListType<>("events", Scalars.oneOf(CloseOn.class), 0, CloseOn.values().length, true),
            "none",
            "Close open connections and UDP flows when their endpoint goes DOWN (down) or into maintenance"
                    + " (maintenance), or when another tier gets the traffic (failback)");

    private ConnectionPolicySpec() {}

    /** Raises the default {@code connect-budget} to the retry window that the file sets, which it would otherwise cut short. */
    static Values budgetFollowsWindow(Values pool) {
        Values retry = pool.of(CONNECT_RETRY);
        Values timeouts = pool.of(PoolSpec.TIMEOUTS);
        Duration window = retry == null ? null : retry.of(WINDOW);
        Duration budget = timeouts == null ? null : timeouts.of(PoolSpec.CONNECT_BUDGET);
        if (window == null || budget == null || window.compareTo(budget) <= 0) {
            return pool;
        }
        Values raised = timeouts.withDefault(PoolSpec.CONNECT_BUDGET, window);
        return pool.says(PoolSpec.TIMEOUTS)
                ? pool.with(
                        PoolSpec.TIMEOUTS,
                        new Located<>(raised, pool.located(PoolSpec.TIMEOUTS).spot()))
                : pool.withDefault(PoolSpec.TIMEOUTS, raised);
    }

    /** Refuses {@code failback} in a pool that may use two tiers at once. */
    static void check(Values pool, Reading reading) {
        Values failover = pool.of(PoolSpec.FAILOVER);
        for (Located<CloseOn> event : pool.items(CLOSE_ON)) {
            if (event.value() != CloseOn.FAILBACK || failover == null) {
                continue;
            }
            Double factor = failover.of(FailoverSpec.OVERPROVISIONING);
            Integer percent = failover.of(FailoverSpec.PANIC_THRESHOLD);
            if (factor != null && factor > 0) {
                reading.refuse(
                        event.spot(),
                        "failback needs a pool in which one tier has all traffic"
                                + " (expected: failover: { overprovisioning: off })");
            } else if (percent != null && percent > 0) {
                reading.refuse(
                        event.spot(),
                        "failback with a panic-threshold, which uses all tiers at once (expected: panic-threshold: off)");
            }
        }
    }

    /** With {@code failback}, a few failed connects must not cost a working server all its connections. */
    static boolean allowsEjection(Values pool) {
        return pool.says(PoolSpec.EJECTION) || !closeOn(pool).contains(CloseOn.FAILBACK);
    }

    static Set<CloseOn> closeOn(Values pool) {
        Set<CloseOn> events = EnumSet.noneOf(CloseOn.class);
        pool.items(CLOSE_ON).forEach(event -> events.add(event.value()));
        if (pool.of(CLOSE_ON_DOWN)) {
            events.add(CloseOn.DOWN);
        }
        return Set.copyOf(events);
    }

    static ConnectionPolicy build(Values pool, boolean spillByDefault) {
        Values retry = pool.of(CONNECT_RETRY);
        return new ConnectionPolicy(
                retry == null ? Duration.ZERO : retry.of(WINDOW),
                retry == null ? 0 : retry.of(MAX_WAITING),
                closeOn(pool),
                TcpKeepaliveSpec.build(pool.of(TcpKeepaliveSpec.OF_POOL)),
                EndpointLimitsSpec.build(pool),
                OverloadSpec.build(pool, spillByDefault));
    }
}
