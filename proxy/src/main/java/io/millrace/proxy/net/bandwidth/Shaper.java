package io.millrace.proxy.net.bandwidth;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.net.loop.StripedLongs;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * A token bucket for one direction of a bandwidth group, with fair queueing for the connections that wait for it.
 *
 * <p>Threading: any worker, under one lock, which {@link WorkerCredit} avoids while the group is below its rate.
 * Time: comes in as an argument. Limits: each connection is queued at most once.
 */
@NullMarked
final class Shaper {

    /*
     * Bytes pass at once while there are tokens and nobody waits. Otherwise the flow is queued, and each tick gives the
     * queued flows equal turns, round robin. A turn may be larger than what its flow holds. The flow can use the rest
     * for its next reads; what it leaves stays in the bucket for the others.
     *
     * A flow that uses less than its share saves the difference, up to MAX_SAVED_BYTES, and a new flow starts with that
     * much. What fits into the savings waits in the express queue, so a small request does not wait for a whole round.
     * A flow that wants more loses its savings.
     */
    static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private static final long TURN_NANOS = 4 * TICK_NANOS;
    /** The size of the bucket, as time at the full rate. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(25);
    /** The size of the bucket while flows wait for it, so that a late worker does not lower the rate. */
    private static final long CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    /** How long after a grant its flow is expected back in the queue. */
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long DATAGRAM_BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(40);
    /** Shorter turns cost more in packets and system calls than they gain in fairness. */
    private static final int MIN_TURN_BYTES = 1024;

    private static final int MIN_TURN_BYTES_AT_HIGH_RATES = 8 * 1024;
    private static final int MAX_SAVED_BYTES = 16 * 1024;

    /** The credit of all workers together, as time at the full rate. It counts towards the size of the bucket. */
    private static final long CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Shared by all shapers, because a reload may move a flow to another one. */
    private static final AtomicLong TURNS = new AtomicLong();
    /** Least recently served first. The order of arrival would favour the worker that wakes up first. */
    private static final Comparator<Flow> BY_LAST_TURN = Comparator.comparingLong(flow -> flow.lastTurn);

    private final NavigableSet<Flow> express = new TreeSet<>(BY_LAST_TURN);
    private final NavigableSet<Flow> bulk = new TreeSet<>(BY_LAST_TURN);
    private final WorkerCredit credit = new WorkerCredit();
    private double bytesPerNano;
    private double tokens;
    /** Refills at half the rate: the part that datagrams may take although connections wait. */
    private double datagramTokens;
    /** What a flow would have been granted so far if it had always waited in the bulk queue. */
    private double fairBytes;
    /** The express queue is served first while this is not negative. */
    private double expressCredit;

    private long refilledNanos;
    private long grantedNanos;
    private boolean ticking;
    private long passedBytes;
    private long droppedDatagrams;

    /** One direction of one connection. Its methods are called under the shaper's lock. */
    abstract static class Flow {
        private long lastTurn = TURNS.incrementAndGet();
        private int wantedBytes;
        private double usedBytes = Double.NEGATIVE_INFINITY;
        private boolean hadTurn;
        private long turnNanos;
        private long turnLeftBytes;
        private long deficitBytes;

        /** The flow has left the queue and may move {@code bytes}, at least 1. Threading: any worker. */
        abstract void onGranted(int bytes);

        /** Must have {@link Shaper#tick} called every {@link Shaper#TICK_NANOS} until it returns false. */
        abstract void startTicking(Shaper shaper);
    }

    Shaper(long bitsPerSecond, long nowNanos) {
        rate(bitsPerSecond);
        refilledNanos = nowNanos;
        grantedNanos = nowNanos - BUSY_NANOS;
    }

    /** Sets the rate and starts with a full bucket: a debt from a higher rate could block the group for a long time. */
    synchronized void rate(long bitsPerSecond) {
        charge(-credit.recall());
        bytesPerNano = bitsPerSecond / 8e9;
        tokens = bytesIn(BURST_NANOS);
        datagramTokens = bytesIn(DATAGRAM_BURST_NANOS);
    }

    /** Returns how many of {@code wantedBytes} may move now. If that is not all, the flow is queued for the rest. */
    int take(Flow flow, int wantedBytes, long nowNanos) {
        return credit.trySpend(wantedBytes) ? wantedBytes : takeFromBucket(flow, wantedBytes, nowNanos);
    }

    private synchronized int takeFromBucket(Flow flow, int wantedBytes, long nowNanos) {
        refill(nowNanos);
        if (tryPassWithCredit(wantedBytes, nowNanos)) {
            return wantedBytes;
        }
        boolean inTurn = flow.hadTurn && nowNanos - flow.turnNanos < TURN_NANOS;
        long allowed = inTurn ? flow.turnLeftBytes : waiting() == 0 ? wantedBytes : 0;
        // Tokens that pile up are turns that their flows did not need.
        allowed = Math.max(allowed, (long) (tokens - 2 * bytesIn(BURST_NANOS)));
        int bytes = (int) Math.min(Math.min(allowed, wantedBytes), (long) Math.max(0, tokens));
        if (bytes < Math.min(wantedBytes, MIN_TURN_BYTES)) {
            bytes = 0;
        }
        flow.turnLeftBytes -= bytes;
        charge(bytes);
        if (bytes < wantedBytes) {
            enqueue(flow, wantedBytes - bytes);
        }
        return bytes;
    }

    /** If tokens are plentiful, charges {@code bytes} and renews the worker's credit. Otherwise recalls all credit. */
    private boolean tryPassWithCredit(int bytes, long nowNanos) {
        if (busy(nowNanos) || tokens - bytes <= bytesIn(BURST_NANOS) / 2) {
            charge(-credit.recall());
            return false;
        }
        charge(bytes + credit.renew((long) bytesIn(CREDIT_NANOS) / StripedLongs.STRIPES));
        return true;
    }

    private boolean busy(long nowNanos) {
        return waiting() > 0 || nowNanos - grantedNanos < BUSY_NANOS;
    }

    private void enqueue(Flow flow, int wantedBytes) {
        flow.wantedBytes = wantedBytes;
        flow.usedBytes = Math.max(fairBytes - MAX_SAVED_BYTES, Math.min(flow.usedBytes, fairBytes));
        if (flow.usedBytes + wantedBytes <= fairBytes) {
            express.add(flow);
        } else {
            flow.usedBytes = fairBytes;
            bulk.add(flow);
        }
        if (!ticking) {
            flow.startTicking(this);
            ticking = true;
        }
    }

    synchronized void cancel(Flow flow) {
        express.remove(flow);
        bulk.remove(flow);
    }

    /** Gives the tokens to the queued flows. Returns whether flows still wait. */
    synchronized boolean tick(long nowNanos) {
        refill(nowNanos);
        long shortestTurn =
                (long) Math.max(MIN_TURN_BYTES, Math.min(bytesIn(TICK_NANOS) / 2, MIN_TURN_BYTES_AT_HIGH_RATES));
        long equalShare = (long) (tokens / Math.max(1, waiting()));
        int expressFlows = express.size();
        int bulkFlows = bulk.size();
        while (tokens > 0 && waiting() > 0) {
            if (bulk.isEmpty() || (!express.isEmpty() && expressCredit >= 0)) {
                int bytes = grant(
                        requireNonNull(express.pollFirst()), Math.max(shortestTurn, equalShare), equalShare, nowNanos);
                expressCredit = bulk.isEmpty() ? 0 : expressCredit - bytes;
            } else {
                // Deficit round robin: the size of a flow's reads must not decide its share.
                Flow flow = requireNonNull(bulk.pollFirst());
                // A deficit from a higher rate would put the group into debt for seconds.
                long deficitBytes = Math.min(flow.deficitBytes, shortestTurn);
                long turnBytes = equalShare >= shortestTurn ? equalShare : shortestTurn + deficitBytes;
                int bytes = grant(flow, turnBytes, equalShare, nowNanos);
                flow.deficitBytes = turnBytes - bytes;
                double eachBytes = (double) bytes / bulkFlows;
                fairBytes += eachBytes;
                // Express flows get half of the rate, or their equal shares if they are the majority.
                expressCredit = express.isEmpty() ? 0 : expressCredit + eachBytes * Math.max(bulkFlows, expressFlows);
            }
        }
        ticking = waiting() > 0;
        return ticking;
    }

    private int grant(Flow flow, long turnBytes, long equalShare, long nowNanos) {
        int bytes = (int) Math.min(flow.wantedBytes, turnBytes);
        flow.usedBytes += bytes;
        flow.lastTurn = TURNS.incrementAndGet();
        flow.hadTurn = true;
        flow.turnNanos = nowNanos;
        flow.turnLeftBytes = Math.max(0, equalShare - bytes);
        grantedNanos = nowNanos;
        charge(bytes);
        flow.onGranted(bytes);
        return bytes;
    }

    /** Whether a datagram may pass. Datagrams get what connections leave, and at least half of the rate. */
    boolean admitDatagram(int bytes, long nowNanos) {
        return (bytes > 0 && credit.trySpend(bytes)) || admitFromBucket(bytes, nowNanos);
    }

    private synchronized boolean admitFromBucket(int bytes, long nowNanos) {
        refill(nowNanos);
        if (tryPassWithCredit(bytes, nowNanos)) {
            return true;
        }
        if (tokens <= bytesIn(BURST_NANOS) / 2) {
            if (datagramTokens <= 0) {
                droppedDatagrams++;
                return false;
            }
            datagramTokens -= bytes;
        }
        charge(bytes);
        return true;
    }

    private void charge(long bytes) {
        tokens -= bytes;
        passedBytes += bytes;
    }

    /** Workers read the clock before they get the lock, so {@code nowNanos} may be older than the last refill. */
    private void refill(long nowNanos) {
        long elapsedNanos = Math.max(0, nowNanos - refilledNanos);
        refilledNanos += elapsedNanos;
        double sizeBytes = bytesIn(busy(nowNanos) ? CATCH_UP_NANOS : BURST_NANOS) - credit.lentBytes();
        tokens = Math.min(tokens + bytesIn(elapsedNanos), sizeBytes);
        datagramTokens = Math.min(datagramTokens + bytesIn(elapsedNanos) / 2, bytesIn(DATAGRAM_BURST_NANOS));
    }

    private double bytesIn(long nanos) {
        return nanos * bytesPerNano;
    }

    synchronized int waiting() {
        return express.size() + bulk.size();
    }

    synchronized long passedBytes() {
        return passedBytes - credit.unspentBytes();
    }

    synchronized long droppedDatagrams() {
        return droppedDatagrams;
    }
}
