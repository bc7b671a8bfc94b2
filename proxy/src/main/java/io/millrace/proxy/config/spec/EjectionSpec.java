package io.millrace.proxy.config.spec;

import io.millrace.healthcheck.outlier.OutlierPolicy;
import io.millrace.proxy.config.schema.DependentDefault;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import java.util.List;

/** The keys of {@code ejection}: when live traffic takes an endpoint out. */
final class EjectionSpec {
    private static final Key<Integer> GATEWAY_FAILURES = Key.withDefault(
            "consecutive-gateway-failures",
            Portions.offOrWhole(1, 1000),
            "5",
            "Eject after this many consecutive connect failures, resets or 502, 503 and 504 responses");
    private static final Key<Integer> APP_FAILURES = Key.withDefault(
            "consecutive-app-failures",
            Portions.offOrWhole(1, 1000),
            "off",
            "Eject after this many consecutive other 5xx responses");
    private static final Key<Integer> FAILURE_PERCENT = Key.withDefault(
            "failure-percent",
            Scalars.withOptionalPercentSign(Portions.offOrWhole(1, 100)),
            "50",
            "Eject at this percentage of gateway failures in a window");
    private static final Key<Integer> FAILURE_REQUESTS = Key.withDefault(
            "failure-min-requests",
            Scalars.whole(1, 1_000_000),
            "50",
            "Minimum requests in a window for failure-percent to apply");
    private static final Key<Double> LATENCY_FACTOR = Key.withDefault(
            "latency-factor",
            Portions.offOrFactor("1.1", "100"),
            "3",
            "An endpoint is slow if its p95 latency exceeds this multiple of the median p95 in its tier");
    private static final Key<Integer> LATENCY_REQUESTS = Key.withDefault(
            "latency-min-requests",
            Scalars.whole(1, 1_000_000),
            "50",
            "Minimum requests in a window for latency-factor to apply");
    private static final Key<Integer> LATENCY_WINDOWS = Key.withDefault(
            "latency-windows", Scalars.whole(1, 100), "3", "Eject after this many consecutive slow windows");
    private static final Key<Integer> MIN_SIBLINGS = Key.withDefault(
            "min-siblings",
            Scalars.whole(2, 1000),
            "5",
            "Minimum endpoints with enough requests for failure-percent and latency-factor to apply");
    private static final Key<Duration> WINDOW =
            Key.withDefault("window", Scalars.duration("1s", "10m"), "10s", "Length of the measurement window");
    private static final Key<Duration> BASE_TIME = Key.withDefault(
            "base-time",
            Scalars.duration("1s", "1h"),
            "30s",
            "Duration of the first ejection. The nth consecutive ejection lasts n times as long");
    static final Key<Duration> LONGEST_TIME = Key.withDefault(
            "longest-time", Scalars.duration("1s", "24h"), "5m", "Maximum duration of an ejection; at least base-time");
    private static final Key<Integer> MAX_PERCENT = Key.withDefault(
            "max-percent",
            Scalars.withOptionalPercentSign(Scalars.whole(0, 100)),
            "10",
            "Maximum percentage of the pool's endpoints ejected at once. One is always allowed");

    static final Section SECTION = new Section(List.of(
                    GATEWAY_FAILURES,
                    APP_FAILURES,
                    FAILURE_PERCENT,
                    FAILURE_REQUESTS,
                    LATENCY_FACTOR,
                    LATENCY_REQUESTS,
                    LATENCY_WINDOWS,
                    MIN_SIBLINGS,
                    WINDOW,
                    BASE_TIME,
                    LONGEST_TIME,
                    MAX_PERCENT))
            .withDefaults(DependentDefault.ordered(BASE_TIME, LONGEST_TIME));

    private EjectionSpec() {}

    /** Null for off. */
    static OutlierPolicy buildOrNull(Values ejection) {
        return ejection == null
                ? null
                : new OutlierPolicy(
                        ejection.of(GATEWAY_FAILURES),
                        ejection.of(APP_FAILURES),
                        ejection.of(FAILURE_PERCENT),
                        ejection.of(FAILURE_REQUESTS),
                        ejection.of(LATENCY_FACTOR),
                        ejection.of(LATENCY_REQUESTS),
                        ejection.of(LATENCY_WINDOWS),
                        ejection.of(MIN_SIBLINGS),
                        ejection.of(WINDOW),
                        ejection.of(BASE_TIME),
                        ejection.of(LONGEST_TIME),
                        ejection.of(MAX_PERCENT));
    }

    /** The rules between the keys. */
    static void check(Values ejection, Reading reading) {
        Durations.refuseAbove(ejection, BASE_TIME, LONGEST_TIME, reading);
    }
}
