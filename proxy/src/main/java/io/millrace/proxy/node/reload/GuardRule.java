package io.millrace.proxy.node.reload;

import io.millrace.proxy.control.report.Percent;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The decision whether failures have risen since a reload. Pure. */
@NullMarked
final class GuardRule {
    /** Failures beyond those that the earlier rate explains; fewer are a handful. */
    static final int MIN_EXCESS = 10;
    /** In standard deviations. High, because the question is asked many times in one window. */
    private static final double MIN_SIGNIFICANCE = 3.5;
    /** A shorter span stands for the time before only if it has this many failures. */
    private static final int MIN_SPAN_FAILURES = 3;

    private GuardRule() {}

    /**
     * The span to compare with: the worst, so that an outage which began just before the reload is not blamed on it.
     *
     * @param spans all end at the reload; the longest is first
     */
    static FailureCount baseline(List<FailureCount> spans) {
        FailureCount worst = spans.get(0);
        for (FailureCount span : spans) {
            if (span.failed() >= MIN_SPAN_FAILURES && span.rate() > worst.rate()) {
                worst = span;
            }
        }
        return worst;
    }

    /**
     * Judges each listener, so that a large one does not hide a small one, and then their sum. A new listener is
     * compared with the removed ones, because it may only have been renamed.
     *
     * @param before the baselines, by listener name
     * @return why to revert; null for no reason
     */
    static @Nullable String reasonToRevert(
            Map<String, GuardBaseline> before, Map<String, OutcomeSnapshot> after, double errorRate) {
        for (GuardSignal signal : GuardSignal.values()) {
            String reason = reasonToRevert(signal, before, after, errorRate);
            if (reason != null) {
                return reason + "; if that is intended, reload with --guard off";
            }
        }
        return null;
    }

    private static @Nullable String reasonToRevert(
            GuardSignal signal,
            Map<String, GuardBaseline> before,
            Map<String, OutcomeSnapshot> after,
            double errorRate) {
        FailureCount removed = before.entrySet().stream()
                .filter(listener -> !after.containsKey(listener.getKey()))
                .map(listener -> listener.getValue().count(signal))
                .reduce(FailureCount.NONE, FailureCount::plus);
        FailureCount allAfter = FailureCount.NONE;
        OutcomeSnapshot allExcess = OutcomeSnapshot.NONE;
        long totalBefore = 0;
        double expected = 0;
        for (Map.Entry<String, OutcomeSnapshot> listener : after.entrySet()) {
            GuardBaseline own = before.get(listener.getKey());
            OutcomeSnapshot outcomes = listener.getValue();
            FailureCount earlier = own == null ? removed : own.count(signal);
            // Policies exist to refuse, so only earlier traffic can show that they refuse too much.
            if (signal == GuardSignal.REFUSED
                    && (earlier.total() == 0 || (own != null && own.explainsRefusals(outcomes)))) {
                continue;
            }
            FailureCount now = signal.count(outcomes);
            OutcomeSnapshot excess = excess(signal, own == null ? OutcomeSnapshot.NONE : own.whole(), outcomes);
            if (rose(earlier.rate(), earlier.total(), now, errorRate)) {
                return "listener " + listener.getKey() + ": "
                        + describe(signal, earlier.rate(), earlier.total(), now, excess);
            }
            allAfter = allAfter.plus(now);
            allExcess = allExcess.plus(excess);
            totalBefore += Math.min(earlier.total(), now.total());
            expected += earlier.rate() * now.total();
        }
        // Weighted by the traffic since the reload: more traffic on a listener that failed before is no rise.
        double rate = expected / Math.max(1, allAfter.total());
        return rose(rate, totalBefore, allAfter, errorRate)
                ? "all listeners: " + describe(signal, rate, totalBefore, allAfter, allExcess)
                : null;
    }

    /** For each cause of the signal, the count beyond its earlier share. */
    private static OutcomeSnapshot excess(GuardSignal signal, OutcomeSnapshot before, OutcomeSnapshot after) {
        double scale = (double) after.total() / Math.max(1, before.total());
        return new OutcomeSnapshot(after.counts().keySet().stream()
                .filter(signal::includes)
                .collect(Collectors.toMap(
                        cause -> cause, cause -> after.count(cause) - Math.round(scale * before.count(cause)))));
    }

    /** The rise must be large, more than a handful, and no chance by a two-proportion z-test. */
    private static boolean rose(double rateBefore, long totalBefore, FailureCount after, double errorRate) {
        double rise = after.rate() - rateBefore;
        if (rise < errorRate || after.failed() - rateBefore * after.total() < MIN_EXCESS) {
            return false;
        }
        if (totalBefore == 0) {
            return true;
        }
        double pooled = (rateBefore * totalBefore + after.failed()) / (totalBefore + after.total());
        return rise >= MIN_SIGNIFICANCE * Math.sqrt(pooled * (1 - pooled) * (1.0 / totalBefore + 1.0 / after.total()));
    }

    private static String describe(
            GuardSignal signal, double rateBefore, long totalBefore, FailureCount after, OutcomeSnapshot excess) {
        Cause main = excess.mainCause(EnumSet.allOf(Outcome.class));
        return "%d of %d requests and connections %s (%s), %s%s"
                .formatted(
                        after.failed(),
                        after.total(),
                        signal.phrase,
                        Percent.fine(after.rate()),
                        totalBefore == 0 ? "with no traffic before" : "against " + Percent.fine(rateBefore) + " before",
                        main == null ? "" : "; the largest rise is in " + main.word());
    }
}
