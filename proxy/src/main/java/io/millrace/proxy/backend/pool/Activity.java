package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.proxy.backend.balance.Latencies;
import io.millrace.proxy.backend.balance.Loads;

/**
 * What the endpoints of a pool have under way, as one worker sees it.
 *
 * <p>Counts belong to the endpoints, which every worker writes for itself: they are looked at now and then, and between two looks what
 * this worker picks is added. So its own picks count at once; what others pick, and everything that ends, counts with the next look.
 *
 * <p>Threading: that worker.
 * <br>Limits: a look is {@value #NANOS_BY_COUNT} ns old at most for each endpoint and worker, when the next pick comes: 20 µs for 10 endpoints
 * and 2 workers, 2 ms for 1,000. While this worker picks little, it is up to {@value #LONGER} times as old.
 */
final class Activity implements Loads, Latencies {

    /** How much time passes for each count that a look reads, 1 µs: reading one takes some nanoseconds, so that looks take about a percent of the time. */
    private static final long NANOS_BY_COUNT = 1_000;

    /**
     * How much longer it waits while it has picked less than once for each endpoint: a look would cost more than all picks since the last one.
     */
    private static final int LONGER = 10;

    private final Traffic[] traffic;
    private final int worker;
    private final long betweenLooksNanos;
    private final int[] active;

    /** As of the last look; null where nobody asks. */
    private final double[] latencies;

    /** Null until an endpoint has errors. */
    private ErrorThrottle throttle;

    private boolean throttling;
    private int looks;
    private long lookedNanos;
    private int picksSince;

    /** @param estimatesLatency whether {@link #nanos} is asked for */
    Activity(Traffic[] traffic, int worker, int workers, boolean estimatesLatency) {
        this.traffic = traffic;
        this.worker = worker;
        this.betweenLooksNanos = NANOS_BY_COUNT * traffic.length * workers;
        this.active = new int[traffic.length];
        this.latencies = estimatesLatency ? new double[traffic.length] : null;
    }

    /** A pick among {@code lanes} begins, at {@code now}. */
    void begin(Lanes lanes, long now) {
        long passedNanos = now - lookedNanos;
        boolean due = passedNanos >= betweenLooksNanos
                && (picksSince >= active.length || passedNanos >= LONGER * betweenLooksNanos);
        if (due || looks == 0) {
            look(lanes, now);
        }
    }

    private void look(Lanes lanes, long now) {
        looks++;
        lookedNanos = now;
        picksSince = 0;
        boolean errors = false;
        boolean busy = false;
        for (int index = 0; index < active.length; index++) {
            active[index] = traffic[index].inFlight();
            busy |= active[index] > 0;
            if (!lanes.keeps(index)) {
                // In a pool with sticky sessions, a returned endpoint may get too few requests to disprove old errors.
                traffic[index].forgetErrors(worker);
            }
            errors |= traffic[index].errorRate(worker) > ErrorThrottle.TOLERATED_RATE;
            if (latencies != null) {
                latencies[index] = traffic[index].latencyNanos(worker, now);
                // Failures that all endpoints have would drive every estimate to the same maximum.
                traffic[index].penalizeFailures(worker, throttling && throttle.limits(index));
            }
        }
        if (errors && throttle == null) {
            throttle = new ErrorThrottle(traffic, worker);
        }
        throttling = errors && throttle.update(lanes, busy || latencies != null);
    }

    /** What limits the picks of failing endpoints, as of the last look; null while no endpoint is throttled. */
    ErrorThrottle throttleOrNull() {
        return throttling ? throttle : null;
    }

    /** The endpoint at {@code index} gets one more. */
    void picked(int index) {
        active[index]++;
        picksSince++;
    }

    @Override
    public int active(int index) {
        return active[index];
    }

    @Override
    public int look() {
        return looks;
    }

    @Override
    public double nanos(int index) {
        return latencies[index];
    }
}
