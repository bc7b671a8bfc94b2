package io.millrace.proxy.control.decision;

import io.millrace.sessionsync.shared.SharedMap.Snapshot;
import io.millrace.sessionsync.shared.SharedRecord;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The content of the state file.
 *
 * @param clusterName empty for a node without a cluster
 * @param node the records of this node alone
 */
@NullMarked
record StoredState(String clusterName, List<SharedRecord> node, Snapshot cluster) {

    static StoredState empty(String clusterName) {
        return new StoredState(clusterName, List.of(), Snapshot.EMPTY);
    }
}
