package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.proxy.backend.balance.Balancer;
import io.millrace.proxy.backend.balance.Candidates;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Holds an endpoint that fails more often than its siblings to its fair share of the picks.
 *
 * <p>An endpoint that fails at once has nothing in flight and a low latency, so every load-aware algorithm prefers it. The
 * throttle counts picks instead of load, which makes it independent of the algorithm and of concurrency. A throttled
 * endpoint still gets requests, so its recovery is noticed.
 *
 * <p>Threading: one worker, which goes by the responses that it has seen itself. Nothing is allocated after construction.
 */
@NullMarked
final class ErrorThrottle implements Candidates {

    /** The error rate by which an endpoint may exceed its siblings in any case. Three errors in a row pass it. */
    static final double TOLERATED_RATE = 0.08;

    /** Standard deviations by which it may exceed them on top of that, so that errors common to all throttle nobody. */
    private static final double DEVIATIONS = 2;

    /** Picks that an endpoint may save up, because hashed keys do not arrive in turn. */
    private static final int BURST = 2;

    /** An endpoint whose latest request failed gets half of its share, which makes up for what it drew before it was noticed. */
    private static final int SLOWDOWN_WHILE_FAILING = 2;

    private final Traffic[] traffic;
    private final int worker;

    /** By endpoint, the pool's picks for each one that it may get; 0 if it is not throttled. */
    private final double[] intervals;

    /** By endpoint, the value of {@link #picks} from which it may be picked again. */
    private final double[] nextPicks;

    private long picks;

    /** Those of the pick under way. */
    private @Nullable Candidates candidates;

    ErrorThrottle(Traffic[] traffic, int worker) {
        this.traffic = traffic;
        this.worker = worker;
        this.intervals = new double[traffic.length];
        this.nextPicks = new double[traffic.length];
    }

    /**
     * Decides which endpoints are throttled, comparing each with its own lane. Returns whether there is any.
     *
     * @param favoursFast whether the algorithm now prefers endpoints that respond sooner; if not, weights hold exactly
     */
    boolean update(Lanes lanes, boolean favoursFast) {
        Arrays.fill(intervals, 0);
        boolean any = false;
        for (int lane = 0; lane < lanes.count(); lane++) {
            any |= update(lanes.lane(lane), favoursFast);
        }
        return any;
    }

    private boolean update(Lane lane, boolean favoursFast) {
        if (lane.share() == 0) {
            return false;
        }
        int[] members = lane.members();
        int[] weights = lane.weights();
        long totalWeight = 0;
        for (int weight : weights) {
            totalWeight += weight;
        }
        double limit = errorRateLimit(members);
        boolean any = false;
        for (int at = 0; at < members.length; at++) {
            Traffic endpoint = traffic[members[at]];
            if (endpoint.errorRate(worker) > limit) {
                int slowdown = favoursFast && endpoint.latestWasError(worker) ? SLOWDOWN_WHILE_FAILING : 1;
                intervals[members[at]] = slowdown * totalWeight / (lane.share() * weights[at]);
                any = true;
            }
        }
        return any;
    }

    /** The baseline is the mean of the endpoints that are no worse than average: it holds even if most of them fail. */
    private double errorRateLimit(int[] members) {
        double baseline = meanErrorRate(members, meanErrorRate(members, 1));
        double deviation = Math.sqrt(baseline * (1 - baseline) / Traffic.ERROR_RATE_REQUESTS);
        return baseline + TOLERATED_RATE + DEVIATIONS * deviation;
    }

    private double meanErrorRate(int[] members, double atMost) {
        double sum = 0;
        int count = 0;
        for (int member : members) {
            double rate = traffic[member].errorRate(worker);
            if (rate <= atMost) {
                sum += rate;
                count++;
            }
        }
        return sum / count;
    }

    /** Whether the endpoint at {@code index} is throttled. */
    boolean limits(int index) {
        return intervals[index] > 0;
    }

    /** Picks among {@code all} without those that have had their share. They still come before another tier, which is for health to decide. */
    int pick(Balancer lane, Candidates all, long key) {
        candidates = all;
        int picked = lane.pick(this, key);
        if (picked < 0) {
            return lane.draw(all, key);
        }
        count(picked);
        return picked;
    }

    @Override
    public boolean tryTake(int index) {
        return !hadItsShare(index) && Objects.requireNonNull(candidates).tryTake(index);
    }

    @Override
    public boolean eligible(int index) {
        return !hadItsShare(index) && Objects.requireNonNull(candidates).eligible(index);
    }

    private boolean hadItsShare(int index) {
        return limits(index) && picks < nextPicks[index];
    }

    private void count(int index) {
        double interval = intervals[index];
        if (interval > 0) {
            nextPicks[index] = Math.max(nextPicks[index], picks - BURST * interval) + interval;
        }
        picks++;
    }
}
