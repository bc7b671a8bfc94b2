package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.config.value.Workload;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What one process has measured of one drill. Nodes send it to each other. Times are on the node's monotonic clock,
 * from the moment at which it started the drill; null stands for "not yet".
 *
 * @param startWallMillis that moment on the node's wall clock; it also tells the recordings of a restarted node apart
 * @param resumed whether the drill was running before the process started
 * @param hasEndpoints whether the drill fails endpoints or links of this node
 * @param detectedMillis when all targets were out of service
 * @param restoredMillis when the routing gave the targets their former share again
 * @param finished whether the node has stopped measuring
 * @param failedNodes this node if the drill fails it, with both times counted from the start; otherwise empty
 * @param series the names of the timeline's counters from {@link Timeline#FIRST_SERIES} on
 * @param dns the policies that answered with a target, with the times at which that changed
 * @param cache from the start to the rollback; null from a release without a cache
 */
@NullMarked
record Recording(
        String drill,
        String node,
        long startWallMillis,
        boolean resumed,
        boolean hasEndpoints,
        @Nullable Long detectedMillis,
        @Nullable Long endMillis,
        @Nullable Long restoredMillis,
        boolean finished,
        List<Series> series,
        Timeline timeline,
        List<DnsChange> dns,
        List<LoadPeaks.Peak> peaks,
        Map<String, Workload> addressPoolPeaks,
        List<DrillReport.LinkLoad> links,
        List<DrillReport.FailedNode> failedNodes,
        DrillReport.@Nullable CacheUse cache) {

    /** How far a node has come. */
    enum Stage {
        FAULT,
        RETURN,
        FINISHED;

        static Stage of(@Nullable Long endMillis, boolean finished) {
            if (finished) {
                return FINISHED;
            }
            return endMillis == null ? FAULT : RETURN;
        }
    }

    Stage stage() {
        return Stage.of(endMillis, finished);
    }

    Recording with(Timeline other) {
        return new Recording(
                drill,
                node,
                startWallMillis,
                resumed,
                hasEndpoints,
                detectedMillis,
                endMillis,
                restoredMillis,
                finished,
                series,
                other,
                dns,
                peaks,
                addressPoolPeaks,
                links,
                failedNodes,
                cache);
    }

    /** The index of a series in the timeline. One that the node lacks gets an index that always counts 0. */
    int counter(Series wanted) {
        int index = series.indexOf(wanted);
        return Timeline.FIRST_SERIES + (index < 0 ? series.size() : index);
    }
}
