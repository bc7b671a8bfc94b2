package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The kernel's reports of flows that have begun, ended or been used on this node. They wait while no process runs. */
@NullMarked
interface Activity {
    /** About this many reports of each kind are taken at once. */
    int BATCH = 4_096;

    /** Names a flow only. Its state is read afterwards, so no change falls between the two steps. */
    record Report(FlowKey key, long ageMillis, Kind kind) {
        boolean ended() {
            return kind == Kind.ENDED;
        }
    }

    enum Kind {
        BEGAN,
        USED,
        ENDED
    }

    List<Report> take() throws IOException;

    /** Those of the flows with a report that was not taken yet. */
    Set<FlowKey> pending(List<FlowKey> keys) throws IOException;

    /** Has the next packet of these flows reported at once. */
    void watch(List<FlowKey> keys) throws IOException;
}
