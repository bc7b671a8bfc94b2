package io.millrace.proxy.feature.bans;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.sessionsync.shared.SharedMap;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The records of bans, in two bulk maps: the node's own and the cluster's. As with other overrides, an own record hides
 * an earlier one of the cluster while it lasts, and a later one of the cluster clears it.
 *
 * <p>Threading: any thread.
 */
@NullMarked
final class BanRecords {

    private static final RecordKind KIND = new RecordKind("ban/1");
    private static final String BANNED = "banned";

    private final Decisions decisions;
    private final SharedMap own = SharedMap.bulk();
    private final SharedMap shared;
    private final Set<RecordKey> changed = ConcurrentHashMap.newKeySet();

    /** {@code onChange} must not block, and should lead to a call of {@link #takeChanged}. */
    BanRecords(Decisions decisions, Runnable onChange) {
        this.decisions = decisions;
        this.shared = decisions.shared().bulkRecords();
        own.watch(changed::add, onChange);
        shared.watch(changed::add, onChange);
    }

    /** Null for the key of a later release, which is only stored and replicated. */
    static @Nullable Block block(RecordKey key) {
        try {
            return KIND.matches(key) ? Block.parse(key.subject()) : null;
        } catch (IllegalArgumentException unknown) {
            return null;
        }
    }

    /** A record that bans a block, or that clears its ban if {@code until} is null. */
    SharedRecord newRecord(Block block, @Nullable Instant until, Origin origin) {
        long nowMillis = origin.at().toEpochMilli();
        return new SharedRecord(
                KIND.key(block.toString()),
                Math.max(own.nextVersion(nowMillis), shared.nextVersion(nowMillis)),
                until == null ? null : BANNED,
                decisions.author(origin),
                until == null ? nowMillis : until.toEpochMilli());
    }

    void merge(OverrideScope scope, SharedRecord record) {
        (scope == OverrideScope.CLUSTER ? shared : own).merge(List.of(record));
    }

    /** Adds what an earlier process had. The bans of another cluster then apply to this node alone. */
    void merge(BanFile file) {
        own.merge(file.own());
        (file.cluster().equals(decisions.clusterName()) ? shared : own).merge(file.shared());
    }

    /** The keys whose records have changed since the last call. */
    List<RecordKey> takeChanged() {
        List<RecordKey> keys = new ArrayList<>(changed);
        keys.forEach(changed::remove);
        return keys;
    }

    /** The ban that applies; null for none. It clears an own record that the cluster has replaced. */
    @Nullable
    Ban resolve(RecordKey key, Block block, long wallMillis) {
        SharedRecord ofNode = own.get(key);
        SharedRecord ofCluster = shared.get(key);
        if (ofNode != null && ofNode.activeAt(wallMillis)) {
            if (ofCluster == null || ofCluster.version() < ofNode.version()) {
                return new Ban(block, ofNode, OverrideScope.NODE);
            }
            // Otherwise it would return when the cluster's record is evicted.
            merge(
                    OverrideScope.NODE,
                    new SharedRecord(key, ofNode.version() + 1, null, ofCluster.author(), wallMillis));
        }
        return ofCluster != null && ofCluster.activeAt(wallMillis)
                ? new Ban(block, ofCluster, OverrideScope.CLUSTER)
                : null;
    }

    /** The tombstone that has ended a ban; null if it has expired or was evicted. */
    @Nullable
    SharedRecord unbanOf(Ban ended) {
        SharedRecord latest = (ended.scope() == OverrideScope.CLUSTER ? shared : own)
                .get(ended.record().key());
        return latest != null && latest.value() == null ? latest : null;
    }

    int buckets() {
        return shared.buckets();
    }

    int bucket(RecordKey key) {
        return shared.bucket(key);
    }

    /** The records of these keys. */
    BanFile file(List<RecordKey> keys) {
        return new BanFile(decisions.clusterName(), recordsOf(keys, own), recordsOf(keys, shared));
    }

    private static List<SharedRecord> recordsOf(List<RecordKey> keys, SharedMap map) {
        return keys.stream().flatMap(key -> Stream.ofNullable(map.get(key))).toList();
    }

    BanFile bucketFile(int bucket) {
        return new BanFile(decisions.clusterName(), own.inBucket(bucket), shared.inBucket(bucket));
    }
}
