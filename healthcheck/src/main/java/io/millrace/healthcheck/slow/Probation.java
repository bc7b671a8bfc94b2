package io.millrace.healthcheck.slow;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The demotion of one endpoint, and the sequential test that ends it. Its trials count, and so does whatever else it still gets.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class Probation {
    /** The log-likelihood ratio for a return: six good requests if most were bad, and 20 if 30 % were. */
    private static final double PASSING = 7;

    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(20);

    enum Outcome {
        PENDING,
        PASSED,
        FAILED
    }

    final Comparison.Fault fault;

    /** When its last series of trials began; before the first, when that may begin. */
    long turnNanos;

    /** When the last request that has counted was sent. */
    long testedNanos;

    private long seenNanos;

    boolean testing;

    /** Until it loses clients, it keeps its sticky sessions. */
    boolean losesClients;

    private final History member;
    private double score;

    Probation(History member, Comparison.Fault fault, long turnNanos, long nowNanos) {
        this.member = member;
        this.fault = fault;
        this.turnNanos = turnNanos;
        this.testedNanos = nowNanos;
        this.seenNanos = nowNanos;
    }

    /** The share of its clients that it has served since the fault began, however slowly. */
    double servedShare(long nowNanos) {
        List<Sample> own = History.between(List.of(member), fault.sinceNanos(), nowNanos);
        own.removeIf(sample -> sample.trial || !fault.affects(sample.kind));
        long hangingNanos = Math.max(RECENT_NANOS / 2, 2 * Sample.servedNanos(own, 1));
        int served = Sample.count(own, sample -> sample.state == Sample.State.SERVED);
        return (double) served / Math.max(1, served + Sample.count(own, sample -> sample.bad(hangingNanos, nowNanos)));
    }

    boolean hasLostClients(long nowNanos) {
        List<Sample> own = History.between(
                List.of(member), Math.max(fault.sinceNanos() - nowNanos, -3 * RECENT_NANOS) + nowNanos, nowNanos);
        long hangingNanos = Math.max(RECENT_NANOS, 2 * Sample.servedNanos(own, 1));
        int lost = Sample.count(
                own, sample -> !sample.trial && fault.affects(sample.kind) && sample.bad(hangingNanos, nowNanos));
        return fault.losesClients() || lost >= Math.max(2, Comparison.MANY_LOST * own.size());
    }

    /** Counts the new requests, and adds the trial that it wants to {@code wanted}. */
    Outcome advance(List<History> serving, List<Trial> wanted, long nowNanos) {
        List<Sample> fresh = History.between(List.of(member), seenNanos + 1, nowNanos);
        fresh.removeIf(sample -> !fault.affects(sample.kind));
        if (nowNanos - turnNanos < 0 || (fresh.isEmpty() && !testing)) {
            return Outcome.PENDING;
        }
        List<Sample> elsewhere = History.between(serving, nowNanos - 3 * RECENT_NANOS, nowNanos);
        elsewhere.removeIf(sample -> !fault.affects(sample.kind));
        // Less than what would be late now, so that an endpoint at the threshold does not flap.
        long allowedNanos = Comparison.lateNanos(elsewhere) * 3 / 4;
        double faulty = Math.min(fault.badShare(), 0.7);
        double healthy = (double) Sample.count(elsewhere, sample -> sample.bad(allowedNanos, nowNanos))
                / Math.max(1, elsewhere.size());
        healthy = Math.max(0.02, Math.min(healthy, faulty / 3));
        for (Sample sample : fresh) {
            boolean bad = sample.bad(allowedNanos, nowNanos);
            if (!bad && (sample.open() || (!sample.trial && nowNanos - sample.sentNanos < Sample.MATURE_NANOS))) {
                return Outcome.PENDING;
            }
            seenNanos = sample.sentNanos;
            if (bad || sample.state == Sample.State.SERVED) {
                testedNanos = sample.sentNanos;
                score = Math.max(0, score + Math.log(bad ? healthy / faulty : (1 - healthy) / (1 - faulty)));
            }
        }
        if (score >= PASSING) {
            return Outcome.PASSED;
        } else if (testing && score == 0 && !fresh.isEmpty()) {
            return Outcome.FAILED;
        }
        for (int i = 0; testing && i <= score / 2; i++) {
            wanted.add(member.offer(
                    (kind, cost) -> cost == Trial.Cost.LOW && fault.affects(kind) ? allowedNanos : 0, false));
        }
        return Outcome.PENDING;
    }
}
