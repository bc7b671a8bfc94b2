package io.millrace.healthcheck.outlier;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * What live traffic saw of one endpoint.
 *
 * <p>Threading: each event loop writes its own stripe, through a {@link Passage}; what a failure touches beyond that is
 * shared and lock-free. Any thread reads: numbers are a little late, and not all of the same instant.
 * <br>Time: a monotonic clock in nanoseconds, compared by subtraction.
 * <br>Limits: per stripe 0.2 KiB from its first passage on, and 0.6 KiB more from its first answer on.
 */
public final class Traffic {

    /** The span of the moving average behind {@link #errorRate}: the latest request has a weight of one in this many. */
    public static final int ERROR_RATE_REQUESTS = 32;

    static final long LONGEST_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How long its open requests get to show that an endpoint still serves. */
    private static final long OPEN_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A full endpoint rejects all requests for as long as its workers have slow ones, also those of other nodes. */
    private static final long FULL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long FULL_AND_OPEN_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The status of the last gateway failure; 0 if there was no whole response. */
    volatile int failedStatus;

    /** Whether that was for a sticky client, who may have caused it. */
    volatile boolean failedSession;

    /** False while its latencies are compared with none, which saves their buckets. */
    volatile boolean countsLatencies = true;

    private final AtomicReferenceArray<Stripe> stripes;
    private final Streak gatewayStreak = new Streak(News.GATEWAY_FAILURES_IN_A_ROW);
    private final Streak appStreak = new Streak(News.APP_FAILURES_IN_A_ROW);
    private final AtomicInteger newsBits = new AtomicInteger();
    private final LongAdder forwardedOk = new LongAdder();
    private final LongAdder flows = new LongAdder();
    private volatile UrgentNews inbox;
    private volatile boolean estimating;

    /** The one below in the stack of {@link UrgentNews}; written by who set the first bit, read by who drains. */
    Traffic olderNews;

    /** @param stripes how many event loops count, each in a stripe of its own */
    public Traffic(int stripes) {
        this.stripes = new AtomicReferenceArray<>(stripes);
    }

    /** Names the inbox for urgent news; before that, nobody is told. */
    public void tell(UrgentNews urgent) {
        inbox = urgent;
    }

    /** Sets how many failures in a row are urgent news; 0 for off. Threading: the thread that decides. */
    void urgentAfter(int gatewayFailures, int appFailures) {
        gatewayStreak.threshold = gatewayFailures;
        appStreak.threshold = appFailures;
    }

    /** Notes urgent news. Threading: any thread. */
    public void raise(News news) {
        UrgentNews told = inbox;
        if (told != null) {
            told.raise(this, news);
        }
    }

    /**
     * Lets latencies be estimated from here on, see {@link #latencyNanos}; before that, nobody pays for it. Threading: any thread.
     */
    public void estimateLatency() {
        estimating = true;
    }

    boolean estimating() {
        return estimating;
    }

    /**
     * How long an answer takes to begin, by what one event loop saw: peaks at once, what is quicker by and by, and fading while nothing is
     * seen; a failure counts as a slow answer. Below 0 when that loop has seen nothing.
     *
     * <p>Threading: the event loop that counts in this stripe.
     */
    public double latencyNanos(int stripeIndex, long nowNanos) {
        Stripe stripe = stripes.getPlain(stripeIndex);
        return stripe == null ? -1 : stripe.latencyNanos(nowNanos);
    }

    /**
     * Whether {@link #latencyNanos} counts a failure as a slow response, as it does at first, or as the time that it took. No effect
     * before the stripe's first passage.
     *
     * <p>Threading: the event loop that counts in this stripe.
     */
    public void penalizeFailures(int stripeIndex, boolean penalize) {
        Stripe stripe = stripes.getPlain(stripeIndex);
        if (stripe != null) {
            stripe.penalizeFailures(penalize);
        }
    }

    /**
     * The part of one event loop's recent requests and connections that ended in an error, 0 to 1.
     *
     * <p>Threading: the event loop that counts in this stripe.
     */
    public double errorRate(int stripeIndex) {
        Stripe stripe = stripes.getPlain(stripeIndex);
        return stripe == null ? 0 : stripe.errorRate();
    }

    /** Whether the latest outcome in {@link #errorRate} was an error. Threading: the event loop that counts in this stripe. */
    public boolean latestWasError(int stripeIndex) {
        Stripe stripe = stripes.getPlain(stripeIndex);
        return stripe != null && stripe.latestWasError();
    }

    /** Resets {@link #errorRate} to 0. Threading: the event loop that counts in this stripe. */
    public void forgetErrors(int stripeIndex) {
        Stripe stripe = stripes.getPlain(stripeIndex);
        if (stripe != null) {
            stripe.forgetErrors();
        }
    }

    /** Whether the gateway failures since the last good response were all on one request path. */
    public boolean failsOnOnePath() {
        return gatewayStreak.paths.commonPath(gatewayFailuresInARow()) != FailedPaths.ANY_PATH;
    }

    /** The paths of the failures that {@code cause} is about. */
    FailedPaths failedPaths(Decision.Cause cause) {
        return cause == Decision.Cause.APP_FAILURES_IN_A_ROW ? appStreak.paths : gatewayStreak.paths;
    }

    int addNews(int bits) {
        return newsBits.getAndUpdate(waiting -> waiting | bits);
    }

    int takeNews() {
        return newsBits.getAndSet(0);
    }

    Stripe stripe(int index, long nowNanos) {
        Stripe stripe = stripes.getPlain(index);
        if (stripe == null) {
            stripe = new Stripe(nowNanos);
            stripes.setRelease(index, stripe);
        }
        return stripe;
    }

    void noteOk(int path) {
        gatewayStreak.paths.succeeded(path);
        appStreak.paths.succeeded(path);
        gatewayStreak.end();
        appStreak.end();
    }

    void noteGatewayFailure(int path, long nowNanos) {
        gatewayStreak.grow(path, nowNanos);
    }

    void noteAppFailure(int path, long nowNanos) {
        appStreak.grow(path, nowNanos);
    }

    /** Good answers, and connections of layer 4 that came about. */
    public long ok() {
        return sum(Stripe.OK);
    }

    /** Connections that the endpoint has accepted without a {@link Passage}, because the kernel forwards them. */
    public LongAdder forwardedOk() {
        return forwardedOk;
    }

    /** The UDP flows that were sent to the endpoint, which need not reply. */
    public LongAdder flows() {
        return flows;
    }

    /** Connects that failed, exchanges that were reset or timed out, and answers 502, 503 and 504. */
    public long gatewayFailures() {
        return sum(Stripe.GATEWAY_FAILURES);
    }

    /** The requests and connections that have ended, except with a client's error. */
    public long ended() {
        return sum(Stripe.ENDED);
    }

    /** Those of them that got a response without an error. */
    public long served() {
        return sum(Stripe.SERVED);
    }

    /** Whether its gateway failures are error responses that come among successes; see {@link Stripe#succeededLately}. */
    boolean failsAmongSuccesses(boolean byGaps, long nowNanos) {
        boolean mayBeFull = failedStatus == 503;
        boolean open = waiting() > 0
                && nowNanos - gatewayFailuresSinceNanos() < (mayBeFull ? FULL_AND_OPEN_NANOS : OPEN_NANOS);
        return failedStatus != 0 && (open || succeededLately(mayBeFull ? FULL_NANOS : 0, byGaps, nowNanos));
    }

    /** Whether it hangs or is unreachable, so that each request that tries it again is lost slowly. */
    public boolean unresponsive(long nowNanos) {
        return gatewayFailuresInARow() > 0 && failedStatus == 0 && !succeededLately(0, false, nowNanos);
    }

    private boolean succeededLately(long leastNanos, boolean byGaps, long nowNanos) {
        return IntStream.range(0, stripes.length())
                .mapToObj(stripes::getAcquire)
                .anyMatch(stripe -> stripe != null && stripe.succeededLately(leastNanos, byGaps, nowNanos));
    }

    /** The sum of the times until its good responses. */
    long waitedNanos() {
        return sum(Stripe.WAITED);
    }

    /** Answers with any other 5xx. */
    public long appFailures() {
        return sum(Stripe.APP_FAILURES);
    }

    /** Exchanges and connections under way, those still connecting included. */
    public int inFlight() {
        return (int) sum(Stripe.IN_FLIGHT);
    }

    /** Those of {@link #inFlight} that the endpoint has not answered yet. */
    int waiting() {
        return (int) sum(Stripe.WAITING);
    }

    /** Gateway failures since the last good answer. */
    int gatewayFailuresInARow() {
        return gatewayStreak.length.get();
    }

    /** Application failures since the last good answer. */
    int appFailuresInARow() {
        return appStreak.length.get();
    }

    /** When the first of {@link #gatewayFailuresInARow} was; without meaning while there is none. */
    long gatewayFailuresSinceNanos() {
        return gatewayStreak.sinceNanos;
    }

    /** When the first of {@link #appFailuresInARow} was; without meaning while there is none. */
    long appFailuresSinceNanos() {
        return appStreak.sinceNanos;
    }

    /** Lets the counting of failures in a row begin anew, as after an ejection. Threading: the thread that decides. */
    void forgetStreaks() {
        gatewayStreak.end();
        appStreak.end();
    }

    /**
     * How long somebody has been waiting while the endpoint answered nobody; 0 when nobody waits.
     *
     * <p>Why answers to others count: one slow request among many quick ones is a slow request, not a silent endpoint.
     */
    public long silentNanos(long nowNanos) {
        long shortest = Long.MAX_VALUE;
        long longestWait = 0;
        for (int index = 0; index < stripes.length(); index++) {
            Stripe stripe = stripes.getAcquire(index);
            if (stripe != null) {
                shortest = Math.min(shortest, nowNanos - stripe.read(Stripe.ANSWERED_AT));
                if (stripe.read(Stripe.WAITING) > 0) {
                    longestWait = Math.max(longestWait, nowNanos - stripe.read(Stripe.WAITING_SINCE));
                }
            }
        }
        return Math.max(0, Math.min(shortest, longestWait));
    }

    /** Whether the endpoint answered anybody after {@code instantNanos}. */
    boolean answeredSince(long instantNanos) {
        for (int index = 0; index < stripes.length(); index++) {
            Stripe stripe = stripes.getAcquire(index);
            if (stripe != null && stripe.read(Stripe.ANSWERED_AT) - instantNanos > 0) {
                return true;
            }
        }
        return false;
    }

    /** Adds the counts of latencies by bucket since the beginning; they wrap around at 2^32. */
    void addLatenciesTo(int[] sums) {
        for (int index = 0; index < stripes.length(); index++) {
            Stripe stripe = stripes.getAcquire(index);
            if (stripe != null) {
                stripe.addLatenciesTo(sums);
            }
        }
    }

    private long sum(int number) {
        long sum = 0;
        for (int index = 0; index < stripes.length(); index++) {
            Stripe stripe = stripes.getAcquire(index);
            if (stripe != null) {
                sum += stripe.read(number);
            }
        }
        return sum;
    }

    /** Failures in a row, over all event loops. */
    private final class Streak {

        /*
         * Read by every good answer, written by failures, and by a good answer only when there were any: while all is well
         * the line stays shared in the caches of all cores. News is raised by the one who reaches the threshold exactly,
         * so once per streak, and again if it spreads to a second path after that; a threshold that is lowered meanwhile is
         * seen at the end of the window.
         */
        final AtomicInteger length = new AtomicInteger();
        final FailedPaths paths = new FailedPaths();
        final News news;
        volatile int threshold;
        volatile long sinceNanos;

        Streak(News news) {
            this.news = news;
        }

        void grow(int path, long nowNanos) {
            int endedRun = paths.failed(path, nowNanos);
            int now = length.incrementAndGet();
            if (now == 1) {
                sinceNanos = nowNanos;
            }
            boolean spreads = threshold > 0 && now > threshold && endedRun >= threshold;
            if (now == threshold || spreads) {
                raise(news);
            }
        }

        void end() {
            if (length.getOpaque() != 0) {
                length.set(0);
            }
        }
    }
}
