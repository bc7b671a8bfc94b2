package io.millrace.proxy.backend.overload;

import io.millrace.proxy.backend.overload.Marks.Mark;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The usual rate and mean latency of one endpoint, from sums that fade. Threading: its owner's. */
@NullMarked
final class UsualLoad {
    static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long INSTANT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** How much a time of trouble counts, so that a lasting change becomes usual in the end. */
    private static final double TROUBLE_WEIGHT = 0.03;

    private final Baseline baseline;
    private double weight = 1;
    private double nanos;
    private double sent;
    private double costly;
    private double samples;
    private double instant;
    private double latencyNanos;

    /** The lowest that the baseline has lately been. */
    private double lowestLog = Double.MAX_VALUE;

    UsualLoad(Baseline baseline) {
        this.baseline = baseline;
    }

    /** An instant response may have passed the queue, as a static file does. It says something only if most are so quick. */
    boolean telling(long tookNanos) {
        return tookNanos >= INSTANT_NANOS || instant + weight > 0.6 * samples;
    }

    void addResponse(long kind, long tookNanos, long nowNanos) {
        baseline.learn(kind, tookNanos, weight, nowNanos);
        double bounded = (double) Math.min(tookNanos, 10 * (baseline.typicalNanos() + QueueDetector.SLACK_NANOS));
        samples += weight;
        instant += tookNanos < INSTANT_NANOS ? weight : 0;
        latencyNanos += weight * bounded;
    }

    /** Adds the time between two marks. Returns the part of the past that it has kept. */
    double addTime(Mark from, Mark to, boolean trouble) {
        weight = trouble ? TROUBLE_WEIGHT : 1;
        double added = weight * Math.min(to.atNanos() - from.atNanos(), MEMORY_NANOS);
        double kept = Math.exp(-added / (MEMORY_NANOS + 20 * serviceNanos()));
        nanos = kept * nanos + added;
        sent = kept * sent + weight * (to.sent() - from.sent());
        costly = kept * costly + weight * (to.costly() - from.costly());
        samples *= kept;
        instant *= kept;
        latencyNanos *= kept;
        if (baseline.trusted()) {
            lowestLog = Math.min(lowestLog + (1 - kept), Baseline.log(baseline.typicalNanos()));
        }
        baseline.settled = known() && nanos > MEMORY_NANOS / 4.0;
        return kept;
    }

    boolean known() {
        return baseline.trusted() && nanos > 3 * serviceNanos();
    }

    double perNano() {
        return sent / Math.max(1, nanos);
    }

    /** The time between two responses. */
    double gapNanos() {
        return nanos / Math.max(0.1, samples);
    }

    long serviceNanos() {
        return samples < 1 ? baseline.typicalNanos() : (long) (latencyNanos / samples);
    }

    long serviceNanos(double stretch) {
        return Math.max(
                1, (long) ((serviceNanos() + Baseline.JITTER_NANOS) * Math.exp(stretch)) - Baseline.JITTER_NANOS);
    }

    /** The stretch without a queue. It is below 0 if the baseline has learned a queue that grew slowly, or from the start. */
    double unqueuedStretch() {
        return -Math.max(0, Baseline.log(baseline.typicalNanos()) - lowestLog);
    }

    /** The requests that are usually open; 0 if unknown. */
    double open() {
        return known() ? perNano() * serviceNanos(unqueuedStretch()) : 0;
    }

    /** Whether more requests, or more costly ones, have come between two marks than chance explains. */
    boolean exceeded(Mark from, Mark to) {
        double part = to.nanosSince(from) / nanos;
        return exceeds(to.sent() - from.sent(), part * sent)
                || (costly > QueueDetector.SEVERAL && exceeds(to.costly() - from.costly(), 2 * part * costly));
    }

    private static boolean exceeds(long count, double usual) {
        return count > Math.max(1.4 * usual, usual + 4 * Math.sqrt(usual) + 2);
    }
}
