package io.millrace.proxy.backend.overload;

import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Watches an endpoint without a limit for the mark of a growing queue: even its quickest responses get steadily slower, while it
 * gets more requests than it finishes. A sudden step to a higher latency, or a burst that is being worked off, lacks one of these.
 *
 * <p>Threading: any thread, without a lock. It samples at most one response every 2 ms, and a thread that finds another at work
 * skips its sample.
 */
@NullMarked
final class QueueDetector {

    /**
     * A queue at the endpoint.
     *
     * @param serviceNanos the mean latency without it
     * @param load requests for each response
     * @param floorNanos the latency of the quickest recent response
     */
    record Backlog(double limit, double load, long serviceNanos, long floorNanos, long kinds) {

        /** How long a request that is sent now would take. */
        long waitNanos() {
            return (long) (floorNanos * Math.min(load, MAX_LOAD));
        }

        /** Whether a response belongs to a request that had left the queue long before. */
        boolean outlastedBy(long latencyNanos, long sinceNanos) {
            return latencyNanos > Math.max(floorNanos + sinceNanos, 3 * floorNanos);
        }

        /** Whether a response, {@code sinceNanos} later, is too quick to have waited in this queue. */
        boolean disprovedBy(long kind, long latencyNanos, long sinceNanos) {
            return (kinds & kind) != 0
                    && latencyNanos >= InstantResponses.MAX_NANOS
                    && latencyNanos < (floorNanos + sinceNanos * (1 - 1 / load) / 2) / GROWTH;
        }
    }

    private record LongPolls(long seenNanos, long latencyNanos, long kinds) {}

    private record Counts(long atNanos, long sent, long answered, long latencyNanos) {

        long sentNanos() {
            return atNanos - latencyNanos;
        }
    }

    private static final long SAMPLE_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long NOTICEABLE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long HARMFUL_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final long MAX_GAP_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long LONG_POLL_MEMORY_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final long RATE_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The base latency rises this slowly, so that it does not follow a queue. */
    private static final long BASE_MEMORY_NANOS = TimeUnit.MINUTES.toNanos(2);

    private static final double GROWTH = 1.3;
    private static final double SLOW_RISE = 0.1;
    private static final int BASE_SAMPLES = 16;
    private static final int MIN_RISEN_SAMPLES = 2;
    private static final int HEAVY_LOAD = 4;
    private static final int MAX_LOAD = 20;
    private static final int MIN_EXCESS = 8;

    /** A run of delayed responses outlasts this many quick responses of other kinds for each of its own. */
    private static final int QUICK_PER_DELAYED = 2;

    private static final int MAX_CREDIT = 8 * QUICK_PER_DELAYED;

    private final LongAdder sent = new LongAdder();
    private final LongAdder answered = new LongAdder();
    private final AtomicBoolean sampling = new AtomicBoolean();
    private volatile long sampledNanos;
    private volatile long baseNanos;
    private volatile boolean restarted;
    private volatile long gapNanos;
    private volatile long inOrderNanos;
    private volatile long inOrderSentNanos;
    private volatile @Nullable LongPolls longPolls;

    // Guarded by `sampling`.
    private final Latencies recent = new Latencies(BASE_SAMPLES);
    private final long[] newestAnsweredNanos = new long[Long.SIZE];

    /** The latency at which a slow rise last called for a limit; 0 once a response has been prompt again. */
    private long testedNanos;

    private final InstantResponses instant = new InstantResponses();
    private long samples;
    private final long createdNanos;
    private long baseUpdatedNanos;
    private @Nullable Run run;

    QueueDetector(long nowNanos) {
        sampledNanos = nowNanos - SAMPLE_GAP_NANOS;
        baseUpdatedNanos = nowNanos;
        createdNanos = nowNanos;
        Arrays.fill(newestAnsweredNanos, nowNanos);
    }

    void countSent() {
        sent.increment();
    }

    /** A request has ended without a response. Left in the count, it would look like one that still waits. */
    void countWithdrawn() {
        sent.decrement();
    }

    /** Whether a request that was sent later than this has had its response. */
    boolean answeredSince(long sentNanos) {
        return inOrderNanos > 0 && inOrderSentNanos - sentNanos > 0;
    }

    void countAnswered() {
        answered.increment();
    }

    long answered() {
        return answered.sum();
    }

    /** The latency of quick responses without a queue; 0 before the first response. */
    long baseNanos() {
        return baseNanos;
    }

    /** The usual time between responses. */
    long gapNanos() {
        return gapNanos;
    }

    /** The latency of the last response that no later request had overtaken; 0 for none. */
    long inOrderNanos() {
        return inOrderNanos;
    }

    /** Whether requests of this kind have lately taken about so long by nature. */
    boolean longPoll(long kind, long waitedNanos, long nowNanos) {
        LongPolls seen = recentLongPolls(nowNanos);
        return seen != null && RequestKinds.covers(seen.kinds, kind) && waitedNanos < 3 * seen.latencyNanos / 2;
    }

    private @Nullable LongPolls recentLongPolls(long nowNanos) {
        LongPolls seen = longPolls;
        return seen != null && nowNanos - seen.seenNanos < LONG_POLL_MEMORY_NANOS ? seen : null;
    }

    private void noteLongPoll(long kind, long latencyNanos, long nowNanos) {
        if (latencyNanos > RATE_WINDOW_NANOS + 4 * inOrderNanos) {
            LongPolls seen = Objects.requireNonNullElse(recentLongPolls(nowNanos), new LongPolls(nowNanos, 0, 0));
            longPolls = new LongPolls(seen.seenNanos, Math.max(seen.latencyNanos, latencyNanos), seen.kinds | kind);
        }
    }

    /** Forgets the evidence so far. */
    void restart(long nextBaseNanos) {
        baseNanos = nextBaseNanos;
        restarted = true;
    }

    private boolean delayed(long latencyNanos) {
        return latencyNanos > clearlyAbove(baseNanos) + NOTICEABLE_DELAY_NANOS;
    }

    /** The margin is smaller for a long latency, which may be close to the clients' patience already. */
    private static long clearlyAbove(long nanos) {
        return Math.min((long) (GROWTH * nanos), nanos + nanos / 10 + NOTICEABLE_DELAY_NANOS);
    }

    @Nullable
    Backlog sample(long kind, long latencyNanos, long nowNanos) {
        if (nowNanos - sampledNanos < SAMPLE_GAP_NANOS || !sampling.compareAndSet(false, true)) {
            return null;
        }
        try {
            gapNanos = (3 * gapNanos + Math.min(nowNanos - sampledNanos, MAX_GAP_NANOS)) / 4;
            sampledNanos = nowNanos;
            if (restarted) {
                restarted = false;
                run = null;
                recent.clear();
                baseUpdatedNanos = nowNanos;
            }
            if (instant.isException(latencyNanos, inOrderNanos)) {
                return null;
            }
            learnBase(latencyNanos, nowNanos);
            if (overtaken(kind, nowNanos - latencyNanos)) {
                noteLongPoll(kind, latencyNanos, nowNanos);
                return null;
            }
            inOrderSentNanos = nowNanos - latencyNanos;
            inOrderNanos = latencyNanos;
            if (!delayed(latencyNanos)) {
                testedNanos = 0;
                run = run != null && run.survivesQuick(kind) ? run : null;
                return null;
            }
            if (run == null) {
                run = new Run(latencyNanos, counts(latencyNanos, nowNanos));
            }
            return run.add(kind, latencyNanos, counts(latencyNanos, nowNanos));
        } finally {
            sampling.set(false);
        }
    }

    /** Whether a later request of this kind has been answered already, so that this one was slow by nature. */
    private boolean overtaken(long kind, long sentNanos) {
        int index = Long.numberOfTrailingZeros(kind);
        if (sentNanos - newestAnsweredNanos[index] < 0) {
            return true;
        }
        newestAnsweredNanos[index] = sentNanos;
        return false;
    }

    private Counts counts(long latencyNanos, long nowNanos) {
        return new Counts(nowNanos, sent.sum(), answered.sum(), latencyNanos);
    }

    private void learnBase(long latencyNanos, long nowNanos) {
        long base = baseNanos == 0 || (samples < BASE_SAMPLES && latencyNanos < baseNanos) ? latencyNanos : baseNanos;
        recent.add(latencyNanos);
        if (++samples % BASE_SAMPLES == 0) {
            long quickNanos = recent.quickNanos();
            double rise = (double) (nowNanos - baseUpdatedNanos) / (BASE_MEMORY_NANOS + 100 * base);
            base = quickNanos < base ? quickNanos : base + (long) ((quickNanos - base) * Math.min(rise, 0.5));
            baseUpdatedNanos = nowNanos;
        }
        baseNanos = base;
    }

    /** Delayed responses in a row. */
    private final class Run {

        /** Those since the last one that was about as quick as {@link #lowestNanos}. */
        private final Latencies risen = new Latencies(8);

        private final long beganNanos;
        private Counts beforeRise;
        private Counts rateStart;
        private Counts nextRateStart;
        private long newestSentNanos;
        private long quartileBeforeNanos;
        private long lowestNanos;
        private long kinds;
        private int credit;

        Run(long latencyNanos, Counts now) {
            newestSentNanos = now.sentNanos();
            beganNanos = now.atNanos;
            quartileBeforeNanos = recent.lowerQuartileNanos();
            lowestNanos = latencyNanos;
            beforeRise = now;
            rateStart = now;
            nextRateStart = now;
        }

        boolean survivesQuick(long kind) {
            credit--;
            return credit > 0 && (kinds & kind) == 0;
        }

        @Nullable
        Backlog add(long kind, long latencyNanos, Counts now) {
            if (now.sentNanos() - newestSentNanos < 0) {
                return null;
            }
            newestSentNanos = now.sentNanos();
            kinds |= kind;
            credit = Math.min(credit + QUICK_PER_DELAYED, MAX_CREDIT);
            lowestNanos = Math.min(lowestNanos, latencyNanos);
            if (now.atNanos - nextRateStart.atNanos > RATE_WINDOW_NANOS / 2 + 2 * baseNanos
                    && now.answered - nextRateStart.answered >= BASE_SAMPLES) {
                rateStart = nextRateStart;
                nextRateStart = now;
            }
            if (latencyNanos < clearlyAbove(lowestNanos)) {
                risen.clear();
                beforeRise = now;
                quartileBeforeNanos = recent.lowerQuartileNanos();
                return null;
            }
            risen.add(latencyNanos);
            int needed = longPoll(kind, latencyNanos, now.atNanos) ? 3 * MIN_RISEN_SAMPLES : MIN_RISEN_SAMPLES;
            return risen.size() < needed ? null : backlog(now);
        }

        private @Nullable Backlog backlog(Counts now) {
            long[] latest = risen.sorted(Math.max(MIN_RISEN_SAMPLES, risen.size() / 2));
            long floorNanos = latest[0];
            long meanNanos = Math.min(Arrays.stream(latest).sum() / latest.length, 4 * floorNanos);
            double responses = (double) Math.max(1, now.answered - rateStart.answered);
            double perNano = responses / (now.atNanos - rateStart.atNanos);
            double load = (now.sent - rateStart.sent) / responses;
            long waitNanos = (long) (floorNanos * load);
            long excess = (now.sent - beforeRise.sent) - (now.answered - beforeRise.answered);
            // Three standard deviations of the requests in flight, when they arrive at random.
            long inFlightBefore = Math.min(beforeRise.sent - beforeRise.answered, MIN_EXCESS);
            double variance = Math.max(perNano * meanNanos, 2.0 * inFlightBefore);
            double byChance = Math.max(MIN_EXCESS, 3 * Math.sqrt(variance));
            if (load <= 1 || excess < byChance || waitNanos - baseNanos < HARMFUL_WAIT_NANOS) {
                return null;
            }
            // A queue delays all requests alike. Where most take far longer, the quickest ones vary by chance.
            if (recent.lowerQuartileNanos() > GROWTH * floorNanos
                    || floorNanos < clearlyAbove(quartileBeforeNanos)
                    || (risen.size() == MIN_RISEN_SAMPLES && load < HEAVY_LOAD)) {
                return null;
            }
            // A queue answers in order, so the requests that were sent between two responses have had theirs too.
            double sentBetween = (now.sentNanos() - rateStart.sentNanos()) * perNano * load;
            if (sentBetween > Math.min((1 + load) / 2, 2) * responses + MIN_EXCESS * Math.min(load - 1, 1)) {
                return null;
            }
            long serviceNanos = baseNanos + meanNanos - floorNanos;
            if (floorNanos - beforeRise.latencyNanos < SLOW_RISE * (now.atNanos - beforeRise.atNanos)) {
                // The service may just be slowing down. A mild limit tells, and delays little if so.
                if (floorNanos < 3 * testedNanos) {
                    return null;
                }
                testedNanos = floorNanos;
                serviceNanos = Math.max(serviceNanos, floorNanos / 2);
            }
            // An endpoint that has queued from the start must empty its queue once, to show its base latency.
            boolean baseKnown = beganNanos - createdNanos > RATE_WINDOW_NANOS + 5 * lowestNanos;
            double limit = baseKnown ? LimitSearch.limitFor(perNano * 1e9, serviceNanos) : perNano * serviceNanos / 2;
            return new Backlog(limit, load, serviceNanos, floorNanos, kinds);
        }
    }
}
