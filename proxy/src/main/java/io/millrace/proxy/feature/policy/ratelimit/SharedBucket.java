package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.feature.policy.ratelimit.DemandReport.KeyDemand;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * This node's copy of one key's bucket, which is charged for the requests that any node admits.
 *
 * <p>Nodes that admit too much before they hear of each other leave the bucket overdrawn, and the key then waits
 * longer. That keeps the total at the rate. But each node would take every token that it sees, and one could starve
 * the others. So while other nodes reject the key's requests, this one also keeps to a quota: its share of the rate,
 * by its share of the demand.
 *
 * <p>Threading: workers call {@link #take}. All else belongs to the thread of the {@link DemandExchange}.
 */
@NullMarked
final class SharedBucket {
    private static final long ROUND_NANOS = DemandExchange.ROUND_NANOS;

    /** An unused quota is kept for so many rounds. */
    private static final int SAVED_ROUNDS = 3;

    /** A node may take this part of the others' shares too, so that noise in the shares wastes no tokens. */
    private static final double SLACK = 0.2;

    /** Whether it waits for the end of the round. */
    final AtomicBoolean queued = new AtomicBoolean();

    private final SharedBuckets limit;
    private final long hash;
    private final AtomicLong fullAtNanos;
    private final AtomicInteger admitted = new AtomicInteger();
    private final AtomicInteger rejected = new AtomicInteger();

    /** The requests that this round may admit. It is negative after a round that took more than a fraction. */
    private volatile double quota;

    private volatile long quotaUntilNanos;

    /** The round that {@link #peerDemand} and {@link #peerRejects} describe. */
    private long peerRoundNanos;

    private double peerDemand;
    private boolean peerRejects;
    private long pausedSinceNanos;
    private int unreported;
    private int lastRejected;

    SharedBucket(SharedBuckets limit, long hash) {
        this.limit = limit;
        this.hash = hash;
        // In the past, because requests that a peer reports may be older than this copy.
        quotaUntilNanos = limit.clock.read() - DemandExchange.REPEATED_ROUNDS * ROUND_NANOS;
        fullAtNanos = new AtomicLong(quotaUntilNanos);
    }

    AtomicLong fullAtNanos() {
        return fullAtNanos;
    }

    /** Returns 0 if there was a token, else the nanoseconds until the next. */
    long take() {
        long waitNanos = admitted.get() >= quota && quotaUntilNanos - limit.clock.read() > 0
                ? Math.max(ROUND_NANOS, limit.intervalNanos)
                : TokenBuckets.take(fullAtNanos, limit.intervalNanos, limit.burstNanos, limit.clock);
        (waitNanos == 0 ? admitted : rejected).incrementAndGet();
        return waitNanos;
    }

    /**
     * Charges what a peer admitted in one round.
     *
     * @param ageNanos how long ago that round began
     * @param rounds how many of the peer's rounds arrive together
     */
    void onPeerRound(KeyDemand demand, long ageNanos, int rounds, long nowNanos) {
        double costNanos = (double) demand.admitted() * limit.intervalNanos;
        fullAtNanos.updateAndGet(fullAt -> nowNanos
                + (long) Math.min((double) limit.maxMissingNanos, Math.max(fullAt - nowNanos, -ageNanos) + costNanos));
        if (peerRoundNanos != nowNanos) {
            peerRoundNanos = nowNanos;
            peerDemand = 0;
            peerRejects = false;
        }
        peerDemand += ((double) demand.admitted() + demand.rejected()) / rounds;
        peerRejects |= demand.rejected() > 0;
    }

    /** Takes this node's counts of a round, and sets the next quota. */
    void endRound(long nowNanos) {
        int taken = admitted.getAndSet(0);
        lastRejected = rejected.getAndSet(0);
        double demand = (double) taken + lastRejected;
        // What no report had room for is forgotten as the bucket refills in the key's pauses.
        long refilled = Math.max(0, nowNanos - pausedSinceNanos) / limit.intervalNanos;
        unreported = (int) Math.min(Integer.MAX_VALUE, Math.max(0, unreported - refilled) + taken);
        pausedSinceNanos = demand > 0 ? nowNanos + ROUND_NANOS : pausedSinceNanos + refilled * limit.intervalNanos;

        if (demand == 0 || peerRoundNanos != nowNanos || !peerRejects) {
            quotaUntilNanos = nowNanos;
            return;
        }
        double share = demand / (demand + peerDemand);
        double earned = share * (1 + SLACK * (1 - share)) * ROUND_NANOS / limit.intervalNanos;
        double most = Math.max(1, SAVED_ROUNDS * earned);
        quota = quotaUntilNanos - nowNanos > 0 ? Math.min(most, quota - taken + earned) : most;
        quotaUntilNanos = nowNanos + SAVED_ROUNDS * ROUND_NANOS;
    }

    /** How much the peers need to hear of it: the part of a burst that they do not know to be used. */
    double urgency() {
        return (unreported + Math.min(1, lastRejected)) * ((double) limit.intervalNanos / limit.burstNanos);
    }

    KeyDemand takeReport() {
        KeyDemand demand = new KeyDemand(limit.id, hash, unreported, lastRejected);
        unreported = 0;
        return demand;
    }
}
