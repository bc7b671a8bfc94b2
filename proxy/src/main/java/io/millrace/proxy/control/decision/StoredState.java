package io.millrace.proxy.control.decision;

import io.millrace.proxy.config.PoolIdentities;
import io.millrace.sessionsync.shared.SharedMap.Snapshot;
import io.millrace.sessionsync.shared.SharedRecord;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The content of the state file.
 *
 * @param clusterName empty for a node without a cluster
 * @param node the records of this node alone
 * @param pools those of the last active configuration, by which a later process recognizes a renamed pool
 */
@NullMarked
record StoredState(String clusterName, List<SharedRecord> node, Snapshot cluster, PoolIdentities pools) {

    static StoredState empty(String clusterName) {
        return new StoredState(clusterName, List.of(), Snapshot.EMPTY, PoolIdentities.NONE);
    }
}
