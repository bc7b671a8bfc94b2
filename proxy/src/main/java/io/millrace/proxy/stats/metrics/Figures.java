package io.millrace.proxy.stats.metrics;

import io.millrace.proxy.stats.tally.Percentiles;

/**
 * How a listener, a pool or an endpoint does.
 *
 * @param ended requests and connections that have ended, since the start
 * @param serverErrors those of them that were answered with a 5xx
 * @param endedPerSecond of the last minute, as are all latencies
 * @param answer until the head of the answer was there
 * @param total until the end
 */
public record Figures(long ended, long serverErrors, double endedPerSecond, Latencies answer, Latencies total) {

    /** The latencies that half, 99 % and 99.9 % do not exceed, within 1 %; 0 where there was nothing. */
    public record Latencies(long p50Nanos, long p99Nanos, long p999Nanos) {

        public static Latencies of(Percentiles percentiles) {
            return new Latencies(percentiles.nanosAt(500), percentiles.nanosAt(990), percentiles.nanosAt(999));
        }
    }
}
