package io.millrace.healthcheck.slow;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether other endpoints serve what some suspects do not. A request is <i>bad</i> if it fails, is abandoned or is late,
 * so errors, stalls and slowness are one thing here.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class Comparison {
    /** A request is late after this many times the others' median. */
    static final long FACTOR = 4;

    /** Fewer bad requests than this are chance. */
    static final int FEW = 4;

    /** The share of lost requests, and that of late ones, from which an endpoint is at fault. */
    static final double MANY_LOST = 0.1;

    static final double MOST = 0.66;

    /** Shorter trouble is a pause or a cold start. */
    static final long LASTING_NANOS = TimeUnit.MILLISECONDS.toNanos(5_500);

    /** The queue of a well used endpoint makes responses somewhat late for many seconds, by chance. */
    private static final long MILD_LASTING_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** How long the others must have done better. */
    private static final long CONTRAST_NANOS = TimeUnit.MILLISECONDS.toNanos(3_500);

    /** The log-likelihood ratio that equal endpoints reach by chance about once in five million comparisons. */
    private static final double SIGNIFICANT = 13;

    static final Comparator<Sample> OLDEST_FIRST = (a, b) -> Long.signum(a.sentNanos - b.sentNanos);

    /**
     * Why endpoints are at fault.
     *
     * @param affected the {@link Kinds.Key#kind}s that they serve badly
     * @param badShare of those requests
     */
    record Fault(
            String reason, Kinds kinds, Set<Integer> affected, double badShare, boolean losesClients, long sinceNanos) {
        boolean affects(int kind) {
            return affected.contains(kinds.key(kind, Trial.Cost.LOW).kind());
        }
    }

    private final List<History> suspects;
    private final List<History> others;
    private final long sinceNanos;
    private final long nowNanos;
    private final Kinds kinds;
    private final List<Sample> all;

    /** The suspects' requests of the classes that the others serve. */
    private final List<Sample> compared = new ArrayList<>();

    private final IdentityHashMap<Sample, Long> badAfterNanos = new IdentityHashMap<>();
    private final List<Sample> bad = new ArrayList<>();
    private final List<Sample> goodElsewhere = new ArrayList<>();
    private int badElsewhere;

    /** How many of the compared requests would have been bad at the others. */
    private double expectedBad;

    Comparison(List<History> suspects, List<History> others, long sinceNanos, long nowNanos) {
        this.suspects = suspects;
        this.others = others;
        this.sinceNanos = sinceNanos;
        this.nowNanos = nowNanos;
        this.all = History.evidence(suspects, false, sinceNanos, nowNanos);
        all.removeIf(sample -> sample.trial);
        this.kinds = Kinds.of(all);
    }

    /** The wait after which a request is late, given how the same requests fare elsewhere. Few samples raise it. */
    static long lateNanos(List<Sample> elsewhere) {
        return Math.max(
                Sample.LATE_NANOS, FACTOR * Sample.servedNanos(elsewhere, 0.5 + 0.7 / Math.sqrt(1 + elsewhere.size())));
    }

    /** Whether a single path is bad while most requests are for others, which is the application's fault. */
    static boolean onePage(List<Sample> bad, List<Sample> all) {
        int kind = bad.get(0).kind;
        return Sample.count(bad, sample -> sample.kind != kind) == 0
                && 2 * Sample.count(all, sample -> sample.kind == kind) < all.size()
                && Sample.count(all, sample -> sample.kind != kind && sample.servedWithin(Sample.LATE_NANOS)) > 0;
    }

    /** Returns null without a proof. */
    @Nullable
    Fault judge() {
        if (Sample.count(all, sample -> sample.bad(Sample.LATE_NANOS, nowNanos)) < FEW) {
            return null;
        }
        // Rejections that count against the suspects count against the others too.
        boolean rejections = Sample.count(all, sample -> sample.state == Sample.State.FULL) > 0;
        Map<Kinds.Key, List<Sample>> elsewhere = kinds.sort(History.evidence(others, rejections, sinceNanos, nowNanos));
        kinds.sort(all).forEach((key, here) -> add(here, elsewhere.getOrDefault(key, List.of())));
        if (bad.size() < Math.max(FEW, 3 * expectedBad) || !significant()) {
            return null;
        }
        List.of(compared, bad, goodElsewhere).forEach(samples -> samples.sort(OLDEST_FIRST));
        int lost = Sample.count(bad, sample -> sample.lost() || (sample.open() && lateBy(10, sample)));
        boolean loses = lost >= Math.max(FEW, MANY_LOST * compared.size());
        boolean serious = loses || bad.size() >= MOST * compared.size();
        if (!serious || onePage(bad, all) || !lasts(loses) || causedByClients() || guilty().isEmpty()) {
            return null;
        }
        Set<Integer> affected = new HashSet<>();
        bad.forEach(sample -> affected.add(kinds.key(sample.kind, sample.cost).kind()));
        return new Fault(
                reason(),
                kinds,
                affected,
                (double) bad.size() / compared.size(),
                Sample.count(bad, Sample::lost) >= Math.max(FEW, MANY_LOST * compared.size()),
                bad.get(0).sentNanos);
    }

    private void add(List<Sample> here, List<Sample> elsewhere) {
        long lateNanos = lateNanos(elsewhere);
        int good = Sample.count(elsewhere, sample -> sample.servedWithin(lateNanos));
        int rejected = Sample.count(elsewhere, sample -> sample.state == Sample.State.REJECTED);
        if (2 * good <= elsewhere.size() - rejected || rejected > FEW * good) {
            return;
        }
        int badThere = Sample.count(elsewhere, sample -> sample.bad(lateNanos, nowNanos));
        int before = compared.size();
        for (Sample sample : here) {
            if (sample.bad(lateNanos, nowNanos)) {
                bad.add(sample);
                badAfterNanos.put(sample, lateNanos);
                compared.add(sample);
            } else if (sample.servedWithin(lateNanos)) {
                compared.add(sample);
            }
        }
        expectedBad += (double) (compared.size() - before) * badThere / (good + badThere);
        badElsewhere += badThere;
        elsewhere.stream().filter(sample -> sample.servedWithin(lateNanos)).forEach(goodElsewhere::add);
    }

    private boolean lateBy(int factor, Sample sample) {
        return sample.waitedNanos(nowNanos) > factor * badAfterNanos.getOrDefault(sample, 0L);
    }

    /** A G-test of the two shares of bad requests. */
    private boolean significant() {
        int good = compared.size() - bad.size();
        return logLikelihood(bad.size(), good)
                        + logLikelihood(badElsewhere, goodElsewhere.size())
                        - logLikelihood(bad.size() + badElsewhere, good + goodElsewhere.size())
                >= SIGNIFICANT;
    }

    private static double logLikelihood(int bad, int good) {
        double all = (double) bad + good;
        return bad == 0 || good == 0 ? 0 : bad * Math.log(bad / all) + good * Math.log(good / all);
    }

    /** Whether the trouble is old enough, and has gone on while the others did better. If not, all may recover together. */
    private boolean lasts(boolean loses) {
        boolean mild = !loses && 2 * Sample.count(bad, sample -> sample.open() || lateBy(3, sample)) < bad.size();
        int before = Sample.count(goodElsewhere, sample -> sample.sentNanos - bad.get(1).sentNanos < 0);
        if (goodElsewhere.size() - before < Math.max(FEW, 2 * badElsewhere)) {
            return false;
        }
        long wellNanos = goodElsewhere.get(before).sentNanos;
        List<Sample> earlier =
                History.evidence(others, false, wellNanos - 2 * MILD_LASTING_NANOS, wellNanos + Sample.MATURE_NANOS);
        // After trouble that all had, the endpoints with the traffic must first finish their old requests.
        boolean shared =
                Sample.count(earlier, sample -> sample.trial && sample.lost() && sample.kind == bad.get(0).kind) > 0;
        double share = (double) bad.size() / compared.size();
        List<Sample> latest = compared.subList(Math.max(0, compared.size() - (int) (FEW / share)), compared.size());
        long middleNanos = goodElsewhere.get((2 * before + goodElsewhere.size()) / 3).sentNanos;
        Predicate<Sample> meanwhile = sample -> sample.sentNanos - middleNanos > 0;
        return nowNanos - bad.get(1).sentNanos >= (mild ? MILD_LASTING_NANOS : LASTING_NANOS)
                && (!mild || share >= 1 - MANY_LOST)
                && nowNanos - wellNanos >= (shared ? 3 : 1) * CONTRAST_NANOS
                && Sample.count(bad, meanwhile) >= Math.max(2, MOST * share * Sample.count(compared, meanwhile))
                && Sample.count(latest, badAfterNanos::containsKey) >= FEW - 1;
    }

    /** A few sticky clients can bring bad requests to one endpoint, but they do not take the good ones of the others away. */
    private boolean causedByClients() {
        boolean few = bad.stream().map(sample -> sample.session).distinct().count() < FEW - 1
                && Sample.count(
                                compared,
                                sample -> sample.sentNanos - bad.get(1).sentNanos > 0
                                        && !badAfterNanos.containsKey(sample))
                        > 0;
        return 2 * Sample.count(bad, sample -> sample.session != 0 && !sample.stalled) > bad.size()
                && !goodElsewhere.get(0).trial
                && (few || !History.serveFewer(suspects, bad.get(0).sentNanos, nowNanos));
    }

    /** The suspects without those that do well; none unless the trouble is common to them. */
    List<History> guilty() {
        List<History> guilty = new ArrayList<>();
        int troubled = 0;
        int clean = 0;
        for (History suspect : suspects) {
            List<Sample> own = History.evidence(List.of(suspect), false, sinceNanos, nowNanos);
            int ownBad = Sample.count(own, badAfterNanos::containsKey);
            double expected = (double) Sample.count(own, compared::contains) * bad.size() / compared.size();
            boolean well = ownBad < expected / 3;
            troubled += ownBad > 0 && !well ? 1 : 0;
            clean += well ? 1 : 0;
            if (!well || expected < FEW) {
                guilty.add(suspect);
            }
        }
        return troubled >= Math.max(Math.min(suspects.size(), FEW), 2 * clean) ? guilty : List.of();
    }

    private String reason() {
        String count = bad.size() + " of " + compared.size() + " sampled requests"
                + (suspects.size() > 1 ? " to its zone" : "");
        if (2 * Sample.count(bad, sample -> sample.waitedNanos(nowNanos) <= Sample.LATE_NANOS) > bad.size()) {
            return SlowDetector.FAILING + count + " failed; other endpoints served " + goodElsewhere.size() + " of "
                    + (goodElsewhere.size() + badElsewhere);
        }
        return SlowDetector.SLOW + count + " waited over "
                + TimeUnit.NANOSECONDS.toMillis(Collections.min(badAfterNanos.values())) + " ms; other endpoints take "
                + Math.max(1, TimeUnit.NANOSECONDS.toMillis(Sample.servedNanos(goodElsewhere, 0.5))) + " ms";
    }
}
