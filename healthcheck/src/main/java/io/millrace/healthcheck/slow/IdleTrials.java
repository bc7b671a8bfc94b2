package io.millrace.healthcheck.slow;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Decides which requests may test idle endpoints, so that a {@link Comparison} has something to compare with. A class of
 * requests that is in trouble gets two trials, and more only while they do better.
 *
 * <p>Threading: built on the health loop, and then read by the workers.
 */
@NullMarked
final class IdleTrials implements Trial.Terms {
    private static final int FIRST_TRIALS = 2;
    private static final int MAX_TRIALS = 150;

    /** The limits on trials apply to this time. */
    static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(45);

    private static final long MIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long HANGING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** The classes that are to be tried, with the time for a trial. */
    private final Map<Kinds.Key, Long> timeouts = new HashMap<>();

    private final Set<Kinds.Key> losing = new HashSet<>();
    private final Kinds kinds;
    private final long nowNanos;
    private final List<Sample> bad = new ArrayList<>();

    /** Whether requests have become slow, and none of them may be a trial. */
    boolean untestable;

    IdleTrials(List<History> busy, List<History> idle, long sinceNanos, boolean sheds, long nowNanos) {
        this.nowNanos = nowNanos;
        List<Sample> recent = History.evidence(busy, false, sinceNanos, nowNanos);
        kinds = Kinds.of(recent);
        if (Sample.count(recent, sample -> sample.bad(Sample.LATE_NANOS, nowNanos)) < Comparison.FEW) {
            return;
        }
        List<Sample> tried = History.between(idle, nowNanos - History.KEPT_NANOS, nowNanos);
        tried.removeIf(sample ->
                !sample.trial || (sample.state != Sample.State.SERVED && nowNanos - sample.sentNanos > MEMORY_NANOS));
        Map<Kinds.Key, List<Sample>> trials = kinds.sort(tried);
        Map<Kinds.Key, List<Sample>> past = kinds.sort(History.between(busy, nowNanos - History.KEPT_NANOS, nowNanos));
        boolean fewer = History.serveFewer(busy, sinceNanos, nowNanos)
                || busy.stream().allMatch(each -> each.silentNanos(nowNanos) > HANGING_NANOS);
        kinds.sort(recent)
                .forEach((key, own) -> consider(
                        key, own, past.getOrDefault(key, own), trials.getOrDefault(key, List.of()), fewer, sheds));
        untestable &= tried.isEmpty();
        if (bad.size() < Comparison.FEW
                || Comparison.onePage(bad, recent)
                || Sample.count(tried, sample -> nowNanos - sample.sentNanos < MEMORY_NANOS) >= MAX_TRIALS) {
            timeouts.clear();
        }
    }

    private void consider(
            Kinds.Key key, List<Sample> recent, List<Sample> past, List<Sample> trials, boolean fewer, boolean sheds) {
        long lateNanos = Comparison.lateNanos(trials);
        Predicate<Sample> isBad = sample -> sample.bad(lateNanos, nowNanos);
        long usualNanos = Sample.servedNanos(past, 0.5);
        long longestNanos = Math.max(Sample.servedNanos(past, 1), Sample.servedNanos(recent, 1));
        List<Sample> oldest = past.stream()
                .sorted(Comparison.OLDEST_FIRST)
                .limit(2L * Comparison.FEW)
                .toList();
        long formerNanos = Math.min(usualNanos, Sample.servedNanos(oldest, 0.5));
        boolean slower = formerNanos > 0
                && share(recent, sample -> sample.bad(Comparison.FACTOR * formerNanos, nowNanos)) > Comparison.MOST;
        int good = Sample.count(trials, sample -> sample.servedWithin(lateNanos));
        // A wait is a long poll unless the same requests have been served in less than half of it.
        Predicate<Sample> hangs =
                sample -> usualNanos > 0 && sample.waitedNanos(nowNanos) > Math.max(HANGING_NANOS, 2 * longestNanos);
        Predicate<Sample> renewed = sample -> sample.state == Sample.State.ABANDONED
                && (usualNanos == 0 || sample.waitedNanos(nowNanos) < 2 * usualNanos);
        double badShare = share(recent, isBad);
        boolean loses = share(recent, hangs.or(Sample::lost)) >= Comparison.MANY_LOST;
        if (!loses && badShare < Comparison.MOST) {
            return;
        }
        if (loses && fewer) {
            losing.add(key);
        }
        recent.stream().filter(isBad).forEach(bad::add);
        boolean allowed = (sheds && fewer && slower)
                || switch (key.cost()) {
                    case LOW -> loses || slower || good > 0 || (usualNanos == 0 && trials.size() < FIRST_TRIALS);
                    case HIGH -> loses;
                    case STICKY, HIGH_AND_STICKY -> loses && fewer;
                    case UNREPEATABLE ->
                        fewer
                                && loses
                                && Sample.count(recent, renewed.negate().and(Sample::lost))
                                        > Sample.count(recent, renewed);
                };
        allowed &= loses || slower || Sample.count(past, sample -> sample.unfit) == 0;
        untestable |= !allowed && slower;
        int failed = Sample.count(trials, isBad);
        boolean promising = failed <= badShare * (good + failed) / 3
                || (badShare > Comparison.MOST && good > 0 && failed < 4 * FIRST_TRIALS + good / 3);
        if (allowed && (trials.size() < FIRST_TRIALS || (promising && trials.size() - failed <= 5 * good))) {
            timeouts.put(key, Math.max(MIN_TIMEOUT_NANOS, 2 * longestNanos));
        }
    }

    private static double share(List<Sample> samples, Predicate<Sample> test) {
        return (double) Sample.count(samples, test) / samples.size();
    }

    boolean wanted() {
        return !timeouts.isEmpty();
    }

    @Override
    public long timeoutNanos(int kind, Trial.Cost cost) {
        return timeouts.getOrDefault(kinds.key(kind, cost), 0L);
    }

    @Override
    public boolean redirectServes(int kind, Trial.Cost cost) {
        return losing.contains(kinds.key(kind, cost));
    }
}
