package io.millrace.proxy.node.reload;

import io.millrace.proxy.control.report.Percent;
import java.util.List;
import java.util.Map;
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
            Map<String, FailureCount> before, Map<String, FailureCount> after, double errorRate) {
        FailureCount removed = before.entrySet().stream()
                .filter(listener -> !after.containsKey(listener.getKey()))
                .map(Map.Entry::getValue)
                .reduce(FailureCount.NONE, FailureCount::plus);
        FailureCount allAfter = FailureCount.NONE;
        long totalBefore = 0;
        double expected = 0;
        for (Map.Entry<String, FailureCount> listener : after.entrySet()) {
            FailureCount earlier = before.getOrDefault(listener.getKey(), removed);
            FailureCount now = listener.getValue();
            if (rose(earlier.rate(), earlier.total(), now, errorRate)) {
                return "listener " + listener.getKey() + ": " + describe(earlier.rate(), earlier.total(), now);
            }
            allAfter = allAfter.plus(now);
            totalBefore += Math.min(earlier.total(), now.total());
            expected += earlier.rate() * now.total();
        }
        // Weighted by the traffic since the reload: more traffic on a listener that failed before is no rise.
        double rate = expected / Math.max(1, allAfter.total());
        return rose(rate, totalBefore, allAfter, errorRate)
                ? "all listeners: " + describe(rate, totalBefore, allAfter)
                : null;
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

    private static String describe(double rateBefore, long totalBefore, FailureCount after) {
        return "%d of %d requests and connections failed (%s), %s"
                .formatted(
                        after.failed(),
                        after.total(),
                        Percent.fine(after.rate()),
                        totalBefore == 0
                                ? "with no traffic before"
                                : "against " + Percent.fine(rateBefore) + " before");
    }
}
