package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.TierPolicy;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import java.util.List;

/** The keys of {@code failover}: how traffic is shared between tiers, and how it returns. */
final class FailoverSpec {

    /** What brings traffic back to a tier that is well again. */
    private enum Failback {
        AUTO,
        MANUAL
    }

    static final Key<Double> OVERPROVISIONING = Key.withDefault(
            "overprovisioning",
            Portions.offOrFactor("1", "10"),
            "1.4",
            "A tier takes its available share times this factor, and the rest spills to the next tier; off for all"
                    + " or nothing");
    private static final Key<MinAvailable> MIN_AVAILABLE = Key.withDefault(
            "min-available",
            Portions.countOrPercent(20_000),
            "1",
            "Minimum available endpoints, or percentage of the weight. Below it, a tier counts as failed");
    private static final Key<Duration> HOLD_DOWN = Key.withDefault(
            "hold-down",
            Scalars.duration("0s", "24h"),
            "30s",
            "How long a tier must stay healthy before failback starts");
    private static final Key<Integer> RAMP_STEP = Key.withDefault(
            "ramp-step", Portions.percent(1, 100), "10%", "Share of traffic that returns in each failback step");
    private static final Key<Duration> RAMP_INTERVAL =
            Key.withDefault("ramp-interval", Scalars.duration("100ms", "1h"), "10s", "Time between failback steps");
    private static final Key<Failback> FAILBACK = Key.withDefault(
            "failback",
            Scalars.oneOf(Failback.class),
            "auto",
            "Whether traffic returns by itself (auto) or only on an operator's command (manual)");
    static final Key<Integer> PANIC_THRESHOLD = Key.optional(
            "panic-threshold",
            Portions.offOrPercent(1, 100),
            "none: a layer-4 pool never uses a DOWN endpoint; an HTTP pool fails open when no endpoint passes",
            "Use all endpoints, healthy or not, when availability is below this in every tier; off never fails open");
    static final Key<Boolean> PREFER_LOCAL = Key.withDefault(
            "prefer-local", Scalars.bool(), "false", "Within a tier, prefer endpoints in this node's zone (node.zone)");
    private static final Key<Duration> SLOW_START = Key.withDefault(
            "slow-start",
            Scalars.duration("0s", "1h"),
            "30s",
            "Time for a new or recovered endpoint to reach its full weight; 0s disables slow start");

    static final Section SECTION = new Section(List.of(
            OVERPROVISIONING,
            MIN_AVAILABLE,
            HOLD_DOWN,
            RAMP_STEP,
            RAMP_INTERVAL,
            FAILBACK,
            PANIC_THRESHOLD,
            PREFER_LOCAL,
            SLOW_START));

    private FailoverSpec() {}

    /** @param layer4 whether a tcp, tls, tls-passthrough or udp listener uses the pool */
    static TierPolicy build(Values failover, boolean layer4) {
        boolean explicit = failover.says(PANIC_THRESHOLD);
        LastResort byDefault = layer4 ? LastResort.PASSING : LastResort.FAIL_OPEN;
        return new TierPolicy(
                failover.of(OVERPROVISIONING),
                failover.of(MIN_AVAILABLE),
                failover.of(HOLD_DOWN),
                failover.of(RAMP_STEP),
                failover.of(RAMP_INTERVAL),
                failover.of(FAILBACK) == Failback.MANUAL,
                explicit ? failover.of(PANIC_THRESHOLD) : 0,
                failover.of(PREFER_LOCAL),
                explicit ? LastResort.NONE : byDefault);
    }

    static Duration slowStart(Values failover) {
        return failover.of(SLOW_START);
    }
}
