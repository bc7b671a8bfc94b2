package io.millrace.healthcheck.slow;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The result of one attempt. The response head gives a first result, which the body or the trailers may revise.
 *
 * <p>Threading: the health loop allocates and reads it. The worker that has taken it writes it, {@code state} last.
 */
@NullMarked
public final class Sample {
    /** A shorter wait is never late. It is below a second, because many clients leave after one. */
    public static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

    /** By this age a late head or a stalled body has shown. */
    static final long MATURE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_100);

    enum State {
        UNSENT,
        WAITING,
        SERVED,
        /** A client error, which may be quick because no work was done. */
        REJECTED,
        /** A 503 or a 429. */
        FULL,
        FAILED,
        ABANDONED
    }

    /** The one below it among an endpoint's unused samples. */
    final @Nullable Sample next;

    volatile State state = State.UNSENT;
    volatile boolean unfit;
    volatile boolean stalled;
    boolean trial;
    int kind;
    Trial.Cost cost = Trial.Cost.LOW;
    int session;
    long sentNanos;
    private volatile long tookNanos;

    Sample(@Nullable Sample next) {
        this.next = next;
    }

    /** The request was sent, with a hash that tells sticky clients apart and is 0 for others, and with what a trial would cost the request. */
    public void sent(int requestKind, int sessionHash, Trial.Cost trialCost, long nowNanos) {
        kind = requestKind;
        session = sessionHash;
        cost = trialCost;
        sentNanos = nowNanos;
        state = State.WAITING;
    }

    /** Sets the result. {@code status} is 0 if the client has stopped waiting. */
    public void ended(int status, long nowNanos) {
        if (state == State.UNSENT) {
            sentNanos = nowNanos;
        }
        tookNanos = nowNanos - sentNanos;
        state = switch (status) {
            case 0 -> State.ABANDONED;
            case 429, 503 -> State.FULL;
            default -> status < 400 ? State.SERVED : status < 500 ? State.REJECTED : State.FAILED;
        };
    }

    /** The body does not arrive, so the request counts by its age again. */
    public void stalled() {
        stalled = true;
        state = State.WAITING;
    }

    /** Gives a {@link #stalled} request the result of its head again. */
    public void resumed() {
        if (stalled) {
            stalled = false;
            state = State.SERVED;
        }
    }

    /** Whether it still needs {@link #ended}. */
    public boolean open() {
        return state == State.UNSENT || state == State.WAITING;
    }

    /** The response is one that the client of a trial would not get. */
    public void unfitForTrial() {
        unfit = true;
    }

    long waitedNanos(long nowNanos) {
        return state == State.WAITING ? nowNanos - sentNanos : tookNanos;
    }

    boolean servedWithin(long nanos) {
        return state == State.SERVED && tookNanos <= nanos;
    }

    /** Whether it has ended without service, for which the endpoint may be to blame. */
    boolean lost() {
        return switch (state) {
            case UNSENT, WAITING, SERVED, REJECTED -> false;
            case FULL, FAILED -> true;
            case ABANDONED -> trial || tookNanos > LATE_NANOS;
        };
    }

    boolean bad(long lateNanos, long nowNanos) {
        return lost() || waitedNanos(nowNanos) > lateNanos;
    }

    static int count(List<Sample> samples, Predicate<Sample> test) {
        int count = 0;
        for (Sample sample : samples) {
            count += test.test(sample) ? 1 : 0;
        }
        return count;
    }

    /** A quantile of the latencies of those that were served; 0 if none was. */
    static long servedNanos(List<Sample> samples, double quantile) {
        long[] times = new long[samples.size()];
        int served = 0;
        for (Sample sample : samples) {
            if (sample.state == State.SERVED) {
                times[served++] = Math.max(1, sample.tookNanos);
            }
        }
        Arrays.sort(times, 0, served);
        return served == 0 ? 0 : times[Math.min(served - 1, (int) (quantile * served))];
    }
}
