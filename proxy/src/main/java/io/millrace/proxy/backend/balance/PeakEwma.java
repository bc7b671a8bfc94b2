package io.millrace.proxy.backend.balance;

import java.util.Arrays;

/**
 * The preference for the one whose answer is expected first: what it takes for one, times how many are under way there for its
 * weight. It has to be expected a fifth earlier at least: those that are about equally fast share by weight, and not by the last digit of an
 * estimate.
 *
 * <p>One of which nothing is known yet is asked at once, and then no more until it has answered.
 */
final class PeakEwma implements Preference {

    /** What an index takes of which nothing is known but that it has not answered yet, 1 s: more than any that is worth asking. */
    private static final double UNKNOWN_NANOS = 1e9;

    private static final double NOTICEABLY = 1.25;

    private final WeightGroups groups;
    private final Loads loads;
    private final Latencies latencies;

    /** By group, what one more that is under way adds to the latency: the mean weight as a part of the group's. */
    private final double[] burdens;

    PeakEwma(WeightGroups groups, Loads loads, Latencies latencies) {
        this.groups = groups;
        this.loads = loads;
        this.latencies = latencies;
        this.burdens = new double[groups.count()];
        double meanWeight = (double) groups.total() / Math.max(1, groups.size());
        Arrays.setAll(burdens, group -> meanWeight / groups.weights[group]);
    }

    @Override
    public boolean prefersSecond(int first, int second) {
        return cost(second) * NOTICEABLY < cost(first);
    }

    private double cost(int index) {
        int active = loads.active(index);
        double nanos = latencies.nanos(index);
        if (nanos < 0) {
            nanos = active == 0 ? 0 : UNKNOWN_NANOS;
        }
        return nanos * (1 + active * burdens[groups.groupOf(index)]);
    }
}
