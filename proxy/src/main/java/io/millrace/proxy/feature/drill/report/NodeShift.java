package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.feature.drill.report.DrillReport.FailedNode;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The measurements of nodes that a drill fails. Their share of the traffic shows only in the sum of all nodes. Pure. */
@NullMarked
final class NodeShift {
    private NodeShift() {}

    /** The same totals, in which every request that one of {@code nodes} received counts as a request to a target. */
    static Totals asTargets(Totals totals, List<String> nodes) {
        if (nodes.isEmpty()) {
            return totals;
        }
        long from = totals.firstMillis();
        double before = totals.between(Timeline.REQUESTS, from, 0);
        double share = before < 1 ? 0 : totals.of(nodes).between(Timeline.REQUESTS, from, 0) / before;
        return new Totals(totals.parts().stream()
                .map(part -> new Totals.Part(recounted(part.recording(), nodes, share), part.offsetMillis()))
                .toList());
    }

    private static Recording recounted(Recording recording, List<String> nodes, double share) {
        boolean failed = nodes.contains(recording.node());
        return recording.with(new Timeline(recording.timeline().samples().stream()
                .map(sample -> recounted(sample, failed, share))
                .toList()));
    }

    /** Without the drill, {@code share} of the requests would reach the nodes, and some of the rest another target. */
    private static Timeline.Sample recounted(Timeline.Sample sample, boolean failed, double share) {
        long[] counts = sample.counts().clone();
        long requests = counts[Timeline.REQUESTS];
        counts[Timeline.EXPECTED] = Math.round(
                share * (double) requests * Timeline.SCALE + (1 - share) * (double) counts[Timeline.EXPECTED]);
        if (failed) {
            counts[Timeline.AT_TARGETS] = requests;
        }
        return new Timeline.Sample(sample.millis(), counts);
    }

    /** The times of one node. If it restarted, its first process saw the start and its last one the rollback. */
    static FailedNode readiness(Totals totals, String node, long endMillis) {
        Long unready = null;
        Long ready = null;
        for (Totals.Part part : totals.of(List.of(node)).parts()) {
            for (FailedNode own : part.recording().failedNodes()) {
                unready = part.late() ? unready : shifted(own.unreadyMillis(), part.offsetMillis());
                ready = shifted(own.readyMillis(), part.offsetMillis() - endMillis);
            }
        }
        return new FailedNode(node, unready, ready);
    }

    private static @Nullable Long shifted(@Nullable Long millis, long byMillis) {
        return millis == null ? null : (Long) Math.max(0, millis + byMillis);
    }
}
