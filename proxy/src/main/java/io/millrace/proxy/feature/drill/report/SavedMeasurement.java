package io.millrace.proxy.feature.drill.report;

import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The measurement of a drill as it passes to the successor in an upgrade, which continues it.
 *
 * @param peers the other nodes that must report
 * @param received the recordings of the other nodes, also of those that have left
 * @param complete whether the verdict was due
 * @param adopted whether the node shows a peer's report in place of its own
 */
@NullMarked
public record SavedMeasurement(
        OfRecorder recorder,
        Map<String, Confirmation> peers,
        List<PeerRecordings.Received> received,
        @Nullable Prediction prediction,
        boolean complete,
        boolean adopted) {

    /** A recording with what its {@link Recorder} knows besides. {@code dns} has every policy. */
    record OfRecorder(
            Recording recording,
            long startNanos,
            Map<String, Double> routedShares,
            Map<String, Double> measuredShares,
            long atTargetsWhenRestored,
            List<DnsChange> dns) {}
}
