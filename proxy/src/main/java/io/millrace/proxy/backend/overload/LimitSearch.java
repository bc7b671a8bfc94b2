package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/**
 * Moves a concurrency limit, round by round, so that the endpoint keeps a short queue. Each rise adds a little, so the
 * nodes in front of one endpoint settle at equal limits.
 *
 * <p>It checks its result: if half the limit is no quicker, the requests are slow by nature, and the step is undone.
 *
 * <p>Threading: under the monitor of its {@link LearnedLimit}.
 */
@NullMarked
final class LimitSearch {
    private static final int MAX_LIMIT = 1_000_000;
    private static final double DOUBLE = Math.log(2);

    /** A round that loses this share of its clients says nothing about latencies. */
    private static final double MOST = 0.75;

    private static final double GAIN = 0.7;
    private static final double FEW = 0.12;
    private static final double TARGET = Math.log(1.5);

    /** The limit never rests, so a stretch that does not depend on it soon shows. */
    private static final double MIN_STEP = 0.12;

    /** The limit falls below this only if clients are lost. */
    private final double harmless;

    /** See {@link Baseline#settled}. */
    private final boolean settled;

    private double limit;

    /** The stretch that is not due to a queue. */
    private double natural;

    /** The lowest stretch while starting from a baseline that includes a queue. */
    private double quickest = Double.POSITIVE_INFINITY;

    /** The limit from which it has been falling, and the stretch there; 0 while it does not fall. */
    private double higherLimit;

    private double higherStretch;
    private boolean starting;
    private boolean tightByNature;
    private int rises;

    LimitSearch(Backlog backlog, boolean settled) {
        this.settled = settled;
        limit = Math.max(1, backlog.limit());
        starting = backlog.open() > 0;
        natural = backlog.natural();
        higherStretch = backlog.stretch();
        higherLimit = Double.isNaN(higherStretch) ? 0 : 2 * limit;
        harmless = Math.max(1, Math.min(limit, backlog.harmless()));
    }

    int limit() {
        return (int) Math.round(limit);
    }

    /** Whether the limit has not made the endpoint queue yet. */
    boolean starting() {
        return starting;
    }

    boolean queued(double stretch) {
        return stretch - natural > QueueDetector.PROMPT;
    }

    /** Until the endpoint queues, each prompt response makes room for one more request. */
    void onServed(double stretch, boolean reached) {
        // If the baseline includes a queue, a much quicker response is the better measure of what is prompt.
        // That response may be quick by nature, so it only slows this growth, and must not lower `natural`.
        if (starting && natural < -QueueDetector.PROMPT / 2) {
            quickest = Math.min(quickest, stretch);
        }
        if (starting && reached && stretch - Math.min(natural, quickest + DOUBLE) < QueueDetector.PROMPT / 2) {
            limit = Math.min(limit + 1, MAX_LIMIT);
        }
    }

    /** The first request behind the backlog shows whether that was a queue. */
    void onFirstServed(double stretch, long stillOpen) {
        starting = !queued(stretch) && stillOpen > limit;
        limit = starting ? Math.max(limit, (double) stillOpen) : limit;
    }

    /**
     * Ends a round.
     *
     * @param reached whether a request had to wait. A limit that nothing reaches does not grow
     * @param ofPatience the usual latency, as a share of the wait after which clients have left; 0 if none has
     */
    void steer(Round.Result round, boolean reached, boolean urgentWaited, double ofPatience) {
        boolean tight = ofPatience > 1.0 / 3;
        double stretch = round.stretch();
        boolean blind = round.lost() >= MOST;
        double lost = blind ? 0 : round.lost();
        // A node whose urgent requests wait accepts a longer queue, and so takes capacity from the other nodes.
        double target = (urgentWaited && !tight && lost <= 0 ? 3 : 1) * TARGET
                + (lost < FEW ? Math.min(round.error(), TARGET) / 2 : 0);
        double lowest = round.lost() > FEW ? 1 : Math.min(limit, harmless);
        boolean halved = higherLimit >= 1.8 * limit() || (limit < lowest + 0.5 && higherLimit > 0);
        if (halved && !blind && stretch - natural > target && gainedNothing(round)) {
            undo(round, target, tight);
            return;
        }
        // What was taken for natural may be the queue of other nodes, so it has to prove itself again.
        natural -= reached && !starting ? Math.max(0, Math.min(natural, MIN_STEP / 3)) : 0;
        boolean doubtful = tight && !tightByNature && !blind && (natural > 0 || round.lost() > 0 || !settled);
        natural -= Math.max(doubtful ? 2 * MIN_STEP : 0, (lost - FEW) / 2);
        natural = Math.min(natural, stretch + 2.5 * round.error());
        double excess = blind ? DOUBLE : stretch - natural - target;
        starting &= !queued(stretch - round.error());
        if (excess < 0 || halved || higherLimit == 0 || blind) {
            higherLimit = excess < 0 || blind ? 0 : limit();
            higherStretch = stretch;
        }
        rises = excess < 0 ? rises + 1 : 0;
        if (excess > 0) {
            double step = MIN_STEP + GAIN * Math.max(0, excess - round.error() / 2);
            limit = Math.max(lowest, limit / Math.exp(Math.min(step, 1.5 * DOUBLE)));
        } else if (reached) {
            double step = GAIN * Math.min(-excess, Math.max(MIN_STEP, 1.5 * TARGET + natural - stretch));
            double momentum = (rises - 1) * (round.error() < MIN_STEP / 4 && !tight ? 2 : 1) * MIN_STEP;
            limit = Math.min(0.3 + limit * Math.exp(Math.min(Math.max(step, momentum), DOUBLE)), MAX_LIMIT);
        }
    }

    private boolean gainedNothing(Round.Result round) {
        double gain = higherStretch - round.stretch();
        return gain < Math.log(Math.max(2, higherLimit / limit)) / 4 && -gain < 2 * (MIN_STEP + round.error());
    }

    /** Accepts a large stretch at once. A small one may be the queue of other nodes, which must not outbid each other. */
    private void undo(Round.Result round, double target, boolean tight) {
        double certain = Math.min(round.stretch(), higherStretch) - round.error() - Round.LOSS_STRETCH * round.lost();
        boolean tested = higherLimit > 3;
        // Requests that are no slower than the baseline show no slowdown, however far `natural` has fallen.
        starting = certain > 0 && certain - natural > (tested ? 3 : 6) * TARGET;
        double most = natural + (tested || !tight ? 1.5 * TARGET : 2 * MIN_STEP);
        natural = starting ? round.stretch() : Math.min(round.stretch() - target + MIN_STEP * 2 / 3, most);
        tightByNature = tight && (starting || limit() > 3);
        quickest = Double.POSITIVE_INFINITY;
        limit = higherLimit;
        higherLimit = 0;
    }
}
