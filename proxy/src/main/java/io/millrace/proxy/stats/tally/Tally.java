package io.millrace.proxy.stats.tally;

import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.outcome.ReplyPattern;
import io.millrace.proxy.stats.outcome.UsualTime;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * What has come of all that went one way: by one route of a listener, or through one endpoint.
 *
 * <p>Threading: any thread but a worker, which may have to wait. What ended lately is in it once {@link Ledger#addUp} has returned.
 * <br>Limits: 0.2 KiB, and up to 15 KiB for each phase that was ever timed.
 */
public final class Tally {

    /** Groups of answers: by the first digit of the status, where more than 5 is 5, and 0 for those that were none. */
    public static final int GROUPS = 6;

    /**
     * Guards all tallies, so that who adds up thousands of reports takes it once, not several times for each. Whoever has it lets go within
     * some milliseconds.
     */
    static final Object GUARD = new Object();

    /** Shared by all tallies in which nothing has ended. Never written. */
    private static final long[] NO_ANSWERS = new long[GROUPS];

    private long[] answers = NO_ANSWERS;

    // Null until something is timed, because most routes of a large node are quiet.
    private Latency connect;
    private Latency answer;
    private Latency total;

    private final OutcomeCounts outcomes = new OutcomeCounts();
    private final UsualTime usualTime = new UsualTime();
    private final ReplyPattern replyPattern = new ReplyPattern();
    private long retries;
    private long bytesIn;
    private long bytesOut;

    /** Threading: any thread, workers too. */
    public OutcomeCounts outcomes() {
        return outcomes;
    }

    /** Threading: any thread, workers too. */
    public UsualTime usualTime() {
        return usualTime;
    }

    /** Threading: any thread, workers too. */
    public ReplyPattern replyPattern() {
        return replyPattern;
    }

    /** Threading: who has {@link #GUARD}. */
    void ended(int status, int againCount, long answerNanos, long totalNanos, long nowNanos) {
        if (answers == NO_ANSWERS) {
            answers = new long[GROUPS];
        }
        answers[Math.min(status / 100, GROUPS - 1)]++;
        retries += againCount;
        if (answerNanos >= 0) {
            add(Phase.ANSWER, answerNanos, nowNanos);
        }
        add(Phase.TOTAL, totalNanos, nowNanos);
    }

    /** Threading: who has {@link #GUARD}. */
    void moved(long in, long out) {
        bytesIn += in;
        bytesOut += out;
    }

    /** Adds bytes that passed no worker. */
    public void forwarded(long in, long out) {
        synchronized (GUARD) {
            moved(in, out);
        }
    }

    /** Something took so long. */
    public void timed(Phase phase, long nanos, long nowNanos) {
        synchronized (GUARD) {
            add(phase, nanos, nowNanos);
        }
    }

    private void add(Phase phase, long nanos, long nowNanos) {
        Latency latency = latencyOrNull(phase);
        if (latency == null) {
            latency = new Latency();
            switch (phase) {
                case CONNECT -> connect = latency;
                case ANSWER -> answer = latency;
                case TOTAL -> total = latency;
            }
        }
        latency.add(nanos, nowNanos);
    }

    private Latency latencyOrNull(Phase phase) {
        return switch (phase) {
            case CONNECT -> connect;
            case ANSWER -> answer;
            case TOTAL -> total;
        };
    }

    /** @param group the first digit of the status; 0 for what ended without an answer */
    public long answers(int group) {
        synchronized (GUARD) {
            return answers[group];
        }
    }

    /** All that has ended. */
    public long ended() {
        synchronized (GUARD) {
            long ended = 0;
            for (long each : answers) {
                ended += each;
            }
            return ended;
        }
    }

    /** How often something was sent or connected once more. */
    public long retries() {
        synchronized (GUARD) {
            return retries;
        }
    }

    /** Bytes from the client's side. */
    public long bytesIn() {
        synchronized (GUARD) {
            return bytesIn;
        }
    }

    /** Bytes to the client's side. */
    public long bytesOut() {
        synchronized (GUARD) {
            return bytesOut;
        }
    }

    /** Null where nothing was timed yet. */
    public Histogram histogramOrNull(Phase phase) {
        synchronized (GUARD) {
            Latency latency = latencyOrNull(phase);
            return latency == null ? null : latency.histogram();
        }
    }

    /** As {@link Percentiles#nanosAt}, of this one alone, which allocates nothing: a scrape asks for thousands. */
    public long lastMinuteNanosAt(Phase phase, int permille, long nowNanos) {
        synchronized (GUARD) {
            Latency latency = latencyOrNull(phase);
            return latency == null ? 0 : latency.lastMinuteNanosAt(permille, nowNanos);
        }
    }

    void addLastMinuteTo(Percentiles sums, Phase phase, long nowNanos) {
        synchronized (GUARD) {
            Latency latency = latencyOrNull(phase);
            if (latency != null) {
                latency.addLastMinuteTo(sums, nowNanos);
            }
        }
    }

    /** A counter for each constant of {@code type}. */
    public static <E extends Enum<E>> Map<E, LongAdder> adders(Class<E> type) {
        Map<E, LongAdder> adders = new EnumMap<>(type);
        EnumSet.allOf(type).forEach(each -> adders.put(each, new LongAdder()));
        return adders;
    }
}
