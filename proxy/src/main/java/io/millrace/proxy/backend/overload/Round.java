package io.millrace.proxy.backend.overload;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The requests that were sent under one value of a limit. Those that are still open count by their age.
 *
 * <p>Threading: under the monitor of its {@link LearnedLimit}. Limits: the latest {@value #MAX_PERMITS} requests.
 */
@NullMarked
final class Round {
    /** What losing all clients adds to a stretch, since their latencies stay unknown. */
    static final double LOSS_STRETCH = 1.5;

    private static final int MAX_PERMITS = 64;

    /** The mean stretch, its standard error, and the share of the clients that left. */
    record Result(double stretch, double error, double lost) {}

    boolean reached;
    boolean urgentWaited;

    private final List<Permit> permits = new ArrayList<>();
    private final int wanted;
    private long firstNanos;
    private boolean closed;

    /** {@code error} is that of the round before. */
    Round(int limit, double error) {
        wanted = Math.min(2 * limit + (error > 0.15 ? 8 : 2), MAX_PERMITS / 3);
    }

    void add(Permit permit, long usualNanos) {
        if (closed) {
            return;
        }
        firstNanos = permits.isEmpty() ? permit.issuedNanos : firstNanos;
        permits.add(permit);
        permits.subList(0, Math.max(0, permits.size() - MAX_PERMITS)).clear();
        closed = permits.size() >= wanted
                && permit.issuedNanos - firstNanos > usualNanos / 2 + 2 * Baseline.JITTER_NANOS;
    }

    boolean over(long usualNanos, long nowNanos) {
        int open = 0;
        for (int i = 0; closed && i < permits.size(); i++) {
            open += permits.get(i).open ? 1 : 0;
        }
        long ageNanos = closed ? nowNanos - permits.get(permits.size() - 1).issuedNanos : 0;
        return closed
                && (open == 0
                        || (4 * open <= permits.size() && ageNanos > usualNanos)
                        || ageNanos > 4 * usualNanos + 10 * Baseline.JITTER_NANOS);
    }

    boolean mostlyServed() {
        long unserved =
                permits.stream().filter(each -> each.abandoned || each.open).count();
        return 2 * unserved < permits.size();
    }

    /** Leaves out the highest and the lowest. Errors alone count as no delay. */
    Result result(Baseline baseline, long nowNanos) {
        double[] all = permits.stream()
                .filter(permit -> permit.open || permit.waitedNanos > 0)
                .mapToDouble(permit ->
                        baseline.stretch(permit.kind, permit.open ? nowNanos - permit.issuedNanos : permit.waitedNanos))
                .sorted()
                .toArray();
        double mean = Arrays.stream(all, all.length / 8, all.length - all.length / 8)
                .average()
                .orElse(0);
        double squares =
                Arrays.stream(all).map(each -> (each - mean) * (each - mean)).sum();
        double lost = (double) permits.stream()
                        .filter(permit -> permit.abandoned && permit.waitedNanos > 0)
                        .count()
                / Math.max(1, all.length);
        return new Result(mean + LOSS_STRETCH * lost, all.length < 3 ? 1 : Math.sqrt(squares) / (all.length - 1), lost);
    }
}
