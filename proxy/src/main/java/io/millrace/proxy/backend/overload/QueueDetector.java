package io.millrace.proxy.backend.overload;

import io.millrace.proxy.backend.overload.Marks.Mark;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Watches an endpoint without a limit. It reports a queue when most responses are delayed or missing, and open requests pile up in
 * a surge, or are answered in order and ever later, or lose their clients.
 *
 * <p>Threading: any thread, without a lock. It samples at most one response every 2 ms, and a thread that finds another at work
 * skips its turn.
 */
@NullMarked
final class QueueDetector {

    /** A response up to this stretch is prompt. */
    static final double PROMPT = Math.log(1.25);

    static final int SEVERAL = 6;
    private static final double HEADROOM = 1.25;
    private static final long SAMPLE_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long MIN_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(125);

    /** A shorter delay harms nobody. */
    static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long LONG_POLL_NANOS = TimeUnit.SECONDS.toNanos(4);

    final Baseline baseline = new Baseline();
    private final LongAdder sent = new LongAdder();
    private final LongAdder costly = new LongAdder();
    final LongAdder answered = new LongAdder();
    final LongAdder withdrawn = new LongAdder();
    private final LongAdder left = new LongAdder();
    private final AtomicBoolean sampling = new AtomicBoolean();
    private volatile long sampledNanos;
    private volatile long nextMarkNanos;
    private volatile long patienceNanos;
    private volatile boolean restarted;

    /** The limit that fits its present throughput. */
    volatile double fittingLimit;

    /** How many requests its present throughput and latency keep open. */
    volatile double steadyOpen;

    /** Whether slow responses have thinned out without a surge. Requests then pile up even beside idle workers. */
    volatile boolean slowed;

    // Guarded by `sampling`.
    private final Marks marks = new Marks();
    private final UsualLoad usual = new UsualLoad(baseline);
    private final Responses responses;

    /** The stretch before the present surge. */
    private double calmStretch;

    /** Whether hardly any of the latest responses was prompt. */
    private boolean queued;

    /** The most open requests beside which it has lately responded promptly. */
    private double harmlessOpen;

    /** Whether more requests have lately come than usual. */
    private boolean surge;

    QueueDetector(long nowNanos) {
        sampledNanos = nowNanos - SAMPLE_GAP_NANOS;
        nextMarkNanos = nowNanos;
        responses = new Responses(nowNanos);
    }

    long open() {
        return -answered.sum() - withdrawn.sum() + sent.sum();
    }

    /** Forgets the evidence so far, but not what is usual. */
    void restart() {
        restarted = true;
    }

    void onSent(long kind) {
        sent.increment();
        if (baseline.costly(kind)) {
            costly.increment();
        }
    }

    void onLeft(long waitedNanos) {
        left.increment();
        patienceNanos = Math.max(waitedNanos, patienceNanos - patienceNanos / 16);
    }

    void onServed(long kind, long latencyNanos, long nowNanos) {
        if (nowNanos - sampledNanos < SAMPLE_GAP_NANOS || !sampling.compareAndSet(false, true)) {
            return;
        }
        try {
            sampledNanos = nowNanos;
            if (responses.beginsBatch(nowNanos)) {
                responses.beginBatch(answered.sum(), open(), nowNanos);
            }
            if (usual.telling(latencyNanos)) {
                double stretch = baseline.stretch(kind, latencyNanos);
                responses.add(stretch, stretch < PROMPT + Math.min(0, calmStretch + PROMPT), latencyNanos, nowNanos);
            }
            baseline.observe(kind, latencyNanos);
            usual.addResponse(kind, latencyNanos, nowNanos);
        } finally {
            sampling.set(false);
        }
    }

    /** Looks at the open requests, before one more is sent. */
    @Nullable
    Backlog look(long nowNanos) {
        if (nowNanos - nextMarkNanos < 0 || !sampling.compareAndSet(false, true)) {
            return null;
        }
        try {
            if (restarted) {
                restarted = false;
                marks.clear();
                queued = false;
                responses.stretch = 0;
                responses.meanNanos = usual.serviceNanos();
            }
            Mark now = new Mark(
                    nowNanos,
                    sent.sum(),
                    costly.sum(),
                    open(),
                    answered.sum(),
                    left.sum(),
                    responses.sampled,
                    responses.prompt,
                    responses.overtaken,
                    responses.stretch,
                    responses.floorNanos);
            marks.add(now);
            responses.floorNanos = Long.MAX_VALUE;
            nextMarkNanos =
                    nowNanos + Math.max(MIN_STEP_NANOS, Math.max(usual.serviceNanos(), responses.meanNanos / 2) / 8);
            return judge(now);
        } finally {
            sampling.set(false);
        }
    }

    private @Nullable Backlog judge(Mark now) {
        double natural = Math.abs(calmStretch) > 2 * PROMPT ? calmStretch : 0;
        long serviceNanos = usual.serviceNanos(natural);
        Mark several = marks.back(now, mark -> now.sampled() - mark.sampled() >= 3 * SEVERAL);
        queued = now.sampled() - several.sampled() < 2 * SEVERAL ? queued : now.delayedSince(several, 0.2);
        long gapsNanos =
                now.sampled() == 0 ? 0 : (long) Math.min(SEVERAL * usual.gapNanos(), UsualLoad.MEMORY_NANOS / 2.0);
        Mark recent = marks.before(now, Math.max(serviceNanos / 2 + SLACK_NANOS, gapsNanos));
        boolean buried = followSurge(now, recent, serviceNanos);

        boolean fresh = now.nanosSince(several) < 2 * Math.max(serviceNanos, responses.meanNanos);
        Mark measured = fresh ? marks.back(recent, mark -> mark.sampled() <= several.sampled()) : recent;
        double perNano = now.responsesPerNano(measured);
        double bestPerNano = Math.max(perNano, usual.known() ? usual.perNano() : 0);
        steadyOpen = perNano * responses.meanNanos
                + (double) (now.left() - measured.left()) * patienceNanos / now.nanosSince(measured);
        fittingLimit = limitFor(bestPerNano, serviceNanos);

        Mark calm = marks.back(now, mark -> mark.open() <= 1.5 * usual.open() + 2);
        slowed = !surge
                && baseline.settled
                && responses.meanNanos > SLOW_NANOS
                && now.sent() - calm.sent() < 1.6 * usual.perNano() * now.nanosSince(calm)
                && now.responsesPerNano(calm) < 0.8 * usual.perNano();

        // With spare workers, its responses soon come at a good part of their usual rate again.
        boolean spare = slowed && perNano > usual.perNano() / 5;
        long spanNanos = Math.max(SLACK_NANOS, responses.meanNanos / 4);
        if (now.open() < 3 * responses.batch) {
            return null;
        } else if (buried) {
            return backlog(fittingLimit, now, perNano, bestPerNano, natural, 0);
        } else if (!spare && (grows(now, spanNanos) || grows(now, 4 * spanNanos))) {
            double limit = Math.max(
                    limitFor(perNano, usual.serviceNanos(usual.unqueuedStretch())),
                    Math.min(2 * usual.open(), now.open() / 3.0));
            return backlog(limit, now, perNano, perNano, usual.unqueuedStretch(), 0);
        }
        return judgeLosses(now, perNano, spare);
    }

    private static double limitFor(double perNano, long serviceNanos) {
        return HEADROOM * perNano * (serviceNanos + Baseline.JITTER_NANOS);
    }

    /** Learns what is usual. Returns whether a surge has left more requests open than their age explains. */
    private boolean followSurge(Mark now, Mark recent, long serviceNanos) {
        Mark last = marks.before(now, 1);
        Mark due = marks.before(now, serviceNanos + SLACK_NANOS);
        Mark earlier = marks.before(now, 3 * usual.serviceNanos() + 12 * SLACK_NANOS);
        surge = usual.known() && (usual.exceeded(due, now) || usual.exceeded(earlier, now));
        double expected = (double) (now.sent() - due.sent()) * (serviceNanos + SLACK_NANOS) / now.nanosSince(due);
        boolean piles = usual.known()
                && now.delayedSince(recent, promptShareBesideQueue(recent, now))
                && now.open() > Math.max(expected + SEVERAL / 2.0, 1.1 * due.open());

        if (now.prompt() > last.prompt() && !now.delayedSince(recent, 0.6) && !(surge && piles)) {
            harmlessOpen = Math.max(harmlessOpen, (double) due.open());
        }
        double kept = usual.addTime(last, now, (surge && now.open() > HEADROOM * earlier.open()) || queued || piles);
        harmlessOpen *= kept;
        responses.longPollNanos *= Math.pow(kept, 0.02);
        calmStretch += surge ? 0 : (earlier.stretch() - calmStretch) / 12;
        return surge && piles;
    }

    /**
     * The share of prompt responses below which most requests are delayed. A growing queue withholds responses, so those that
     * bypass it make up more of the rest. Only a shortfall of responses beyond chance raises the share.
     */
    private double promptShareBesideQueue(Mark from, Mark now) {
        double requests = (double) now.sent() - from.sent();
        double perResponse = (requests - Math.sqrt(requests)) / Math.max(1, now.answered() - from.answered());
        return Math.min(0.7, 0.45 * Math.max(1, now.stretch() > responses.deviation ? perResponse : 1));
    }

    /** Whether open requests pile up over two spans, and even the quickest responses get as much later as a queue would make them. */
    private boolean grows(Mark now, long spanNanos) {
        Mark third = spanBefore(now, spanNanos);
        Mark second = spanBefore(third, spanNanos);
        Mark first = spanBefore(second, spanNanos);
        double excess = (double) now.open() - second.open();
        double byChance = 2 + 2 * Math.sqrt((double) Math.max(now.open(), now.answered() - second.answered()));
        if (second.sampled() - first.sampled() < SEVERAL || excess <= byChance) {
            return false;
        }
        boolean inOrder = 4 * (now.overtaken() - third.overtaken()) <= now.sampled() - third.sampled();
        boolean steadyRate = now.responsesPerNano(third) > 0.4 * third.responsesPerNano(first)
                && third.responsesPerNano(second) > 0.4 * second.responsesPerNano(first)
                && now.responsesPerNano(third) < 1.5 * third.responsesPerNano(second)
                && third.responsesPerNano(second) < 2 * second.responsesPerNano(first);
        long firstNanos = marks.floorNanos(first, second);
        long secondNanos = marks.floorNanos(second, third);
        long thirdNanos = marks.floorNanos(third, now);
        double slope = excess / Math.max(1, now.sent() - second.sent()) / 2;
        return inOrder
                && steadyRate
                && thirdNanos > Math.max(HEADROOM * firstNanos, (double) baseline.typicalNanos() + SLACK_NANOS)
                && thirdNanos - secondNanos > slope * third.nanosSince(second)
                && secondNanos - firstNanos > slope * second.nanosSince(first);
    }

    private Mark spanBefore(Mark end, long nanos) {
        return marks.back(marks.before(end, nanos), mark -> end.sampled() - mark.sampled() >= SEVERAL);
    }

    private @Nullable Backlog judgeLosses(Mark now, double perNano, boolean spare) {
        // After a sudden silence, patient clients get the time to show that the others are just impatient.
        boolean gradual = responses.latestNanos > patienceNanos / 2;
        long silenceNanos = Math.max(
                Math.min(SEVERAL * responses.gapNanos, UsualLoad.MEMORY_NANOS / 3),
                gradual ? 0 : Math.min(2 * patienceNanos, LONG_POLL_NANOS));
        Mark losing = marks.back(
                marks.before(now, Math.max(4 * SLACK_NANOS, silenceNanos)),
                mark -> now.left() - mark.left() >= SEVERAL);
        long lost = now.left() - losing.left();
        long others = now.answered() - losing.answered();
        if (lost < Math.max(SEVERAL, others / 5) || showsImpatience(responses.latestNanos, patienceNanos)) {
            return null;
        } else if (now.sampled() > losing.sampled()) {
            // A baseline that has learned part of the queue hides that part from the search, so the limit starts lower.
            double limit = now.open() / 2.0 * Math.exp(usual.unqueuedStretch());
            return !spare && worsens(now, losing)
                    ? backlog(limit, now, perNano, perNano, usual.unqueuedStretch(), (double) lost / (lost + others))
                    : null;
        }
        boolean collapsed = longPolls(now)
                ? gradual && queued && now.open() > 4 * usual.open() && responses.latestNanos > responses.longPollNanos
                : gradual || now.atNanos() - responses.lastAtNanos > patienceNanos + silenceNanos;
        double limit = Math.max(2, Math.min(usual.open(), now.open() / 16.0));
        return collapsed
                ? new Backlog(
                        limit, 1, now.open(), usual.perNano(), patienceNanos, usual.unqueuedStretch(), Double.NaN, true)
                : null;
    }

    /** Requests that are slow by nature lose a steady share of their clients. A queue loses ever more, and delays all. */
    private boolean worsens(Mark now, Mark losing) {
        if (!queued
                || now.stretch() - usual.unqueuedStretch() <= 2 * PROMPT
                || (now.sampled() - losing.sampled() < SEVERAL && longPolls(now))) {
            return false;
        }
        Mark second = marks.before(now, Math.max(patienceNanos, now.nanosSince(losing)));
        Mark first = marks.before(second, now.nanosSince(second));
        boolean fewer = now.responsesPerNano(second) < 0.7 * second.responsesPerNano(first);
        boolean later = Math.min(now.stretch() - second.stretch(), second.stretch() - first.stretch())
                > PROMPT / 2 + responses.deviation / 4;
        return marks.floorNanos(losing, now) > 0.7 * patienceNanos
                || (second.left() - first.left() >= SEVERAL && (fewer || later));
    }

    /** Whether requests have taken about this long by nature, or their clients wait long and do not pile up. */
    private boolean longPolls(Mark now) {
        boolean piledUp = usual.open() > 0 && now.open() > 2 * SEVERAL * usual.open();
        return !piledUp
                && (patienceNanos < 2 * responses.longPollNanos
                        || patienceNanos > Math.max(LONG_POLL_NANOS, 2 * responses.latestNanos));
    }

    /** Whether a response has come a little later than other clients leave. */
    static boolean showsImpatience(long latencyNanos, long leftAfterNanos) {
        return latencyNanos > leftAfterNanos * 5 / 4 && latencyNanos < 4 * leftAfterNanos;
    }

    /** The first limit is no less than half of what the latest responses show, so that a false alarm costs little. */
    private Backlog backlog(double limit, Mark now, double perNano, double drainPerNano, double natural, double lost) {
        double harmless = Math.min(harmlessOpen, usual.perNano() * baseline.typicalNanos());
        double half = Math.min(perNano * responses.meanNanos, (double) now.open()) / 2;
        double stretch = lost > 0 || half >= limit ? now.stretch() + Round.LOSS_STRETCH * lost : Double.NaN;
        return new Backlog(
                Math.max(limit, half),
                harmless,
                now.open(),
                drainPerNano,
                Math.max(responses.meanNanos, usual.serviceNanos()),
                natural,
                stretch,
                false);
    }
}
