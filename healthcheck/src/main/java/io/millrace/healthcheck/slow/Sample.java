package io.millrace.healthcheck.slow;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The time from the end of one request to its response head.
 *
 * <p>Threading: the health loop allocates and reads it. The worker that has taken it writes it, {@code state} last.
 */
@NullMarked
public final class Sample {

    /** A shorter wait is never late. It is below a second, because many clients leave after one. */
    static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

    enum State {
        UNSENT,
        WAITING,
        SERVED,
        /** A status of 400 or more, which may be quick because no work was done. */
        REJECTED,
        UNANSWERED
    }

    /** The one below it among an endpoint's unused samples. */
    final @Nullable Sample next;

    volatile State state = State.UNSENT;

    /** Whether its client got a server error, or its request timed out. */
    volatile boolean failed;

    volatile boolean unfit;

    int kind;
    boolean sticky;
    long sentNanos;
    private long tookNanos;

    Sample(@Nullable Sample next) {
        this.next = next;
    }

    /**
     * The whole request has been sent.
     *
     * @param requestKind a hash that is equal for requests that probably cost the same
     * @param bound whether a session or a hash chooses the client's endpoint
     */
    public void sent(int requestKind, boolean bound, long nowNanos) {
        kind = requestKind;
        sticky = bound;
        sentNanos = nowNanos;
        state = State.WAITING;
    }

    /** Ends it, once. {@code status} is 0 if no response came. */
    public void ended(int status, long nowNanos) {
        if (state == State.UNSENT) {
            sentNanos = nowNanos;
        }
        tookNanos = nowNanos - sentNanos;
        if (status >= 500) {
            failed = true;
        }
        state = status == 0 ? State.UNANSWERED : status < 400 ? State.SERVED : State.REJECTED;
    }

    /** The request has timed out. {@link #ended} follows. */
    public void timedOut() {
        failed = true;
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

    /** How far back the samples that were served in time have their greatest lead over the late ones; 0 for no lead. */
    static long mostlyInTimeForNanos(List<Sample> samples, long lateNanos, long nowNanos) {
        List<Sample> newestFirst = samples.stream()
                .sorted(Comparator.comparingLong(sample -> nowNanos - sample.sentNanos))
                .toList();
        long nanos = 0;
        int greatest = 0;
        int lead = 0;
        for (Sample sample : newestFirst) {
            lead += sample.servedWithin(lateNanos) ? 1 : sample.waitedNanos(nowNanos) > lateNanos ? -1 : 0;
            if (lead > greatest) {
                greatest = lead;
                nanos = nowNanos - sample.sentNanos;
            }
        }
        return nanos;
    }

    /** The median time to a good response; -1 unless at least half of the samples have had one. */
    static long medianNanos(List<Sample> samples) {
        long[] times = samples.stream()
                .filter(sample -> sample.state == State.SERVED)
                .mapToLong(sample -> sample.tookNanos)
                .sorted()
                .toArray();
        return times.length > samples.size() / 2 ? times[samples.size() / 2] : -1;
    }
}
