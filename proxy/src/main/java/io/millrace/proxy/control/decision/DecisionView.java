package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.PoolIdentities;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The decisions of one node at one instant, as a pure function of its own records and the cluster's.
 *
 * <p>An active record of the node hides an earlier one of the cluster. When it ends, the cluster's applies again.
 */
@NullMarked
public final class DecisionView {

    static final DecisionView EMPTY = new DecisionView(List.of(), List.of(), 0);

    private final Map<RecordKey, Decision> latest = new HashMap<>();
    private final Map<RecordKey, SharedRecord> ofNode = new HashMap<>();
    private final Map<OverrideScope, OverrideRecords> overrides = new ConcurrentHashMap<>();
    private final List<Decision> active;
    private final List<SharedRecord> node;
    private final List<SharedRecord> cluster;
    private final long wallMillis;

    DecisionView(List<SharedRecord> node, List<SharedRecord> cluster, long wallMillis) {
        this.node = node;
        this.cluster = cluster;
        this.wallMillis = wallMillis;
        cluster.forEach(record -> latest.put(record.key(), new Decision(record, OverrideScope.CLUSTER)));
        for (SharedRecord record : node) {
            ofNode.put(record.key(), record);
            Decision shared = latest.get(record.key());
            Decision own = new Decision(record, OverrideScope.NODE);
            // A hold that no client has confirmed must not weaken that of the cluster.
            boolean yields = own.unused() && shared != null && shared.record().activeAt(wallMillis);
            if (record.activeAt(wallMillis)
                    && !yields
                    && (shared == null || shared.record().version() < record.version())) {
                latest.put(record.key(), own);
            }
        }
        active = latest.values().stream()
                .filter(decision -> decision.record().activeAt(wallMillis))
                .sorted(Comparator.comparing(Decision::record, SharedRecord.ORDER))
                .toList();
    }

    /** The state and weight records of one scope, for a node with these pools. */
    OverrideRecords overrides(OverrideScope scope, PoolIdentities pools) {
        return overrides.compute(
                scope,
                (_, built) -> built != null && built.isFor(pools)
                        ? built
                        : new OverrideRecords(scope == OverrideScope.NODE ? node : cluster, pools, wallMillis));
    }

    /** Oldest first. */
    public List<Decision> active() {
        return active;
    }

    /** Those of one kind, oldest first. */
    public List<Decision> active(RecordKind kind) {
        return active.stream().filter(kind::matches).toList();
    }

    /** The latest record of each key of one kind, in any order. The cluster's may be tombstones or expired. */
    public List<Decision> latest(RecordKind kind) {
        return latest.values().stream().filter(kind::matches).toList();
    }

    public @Nullable Decision active(RecordKey key) {
        Decision decision = latest.get(key);
        return decision != null && decision.record().activeAt(wallMillis) ? decision : null;
    }

    /** The version of the active decision on a key, or of the cluster's that has ended; 0 for none. */
    long version(RecordKey key) {
        Decision decision = latest.get(key);
        return decision == null ? 0 : decision.record().version();
    }

    /** The node's records that a record of the cluster has replaced. */
    List<SharedRecord> replacedOnNode() {
        return ofNode.values().stream()
                .filter(record -> record.activeAt(wallMillis) && version(record.key()) != record.version())
                .toList();
    }

    /** The latest record of a key, which may be a tombstone or expired. */
    public @Nullable Decision lastChange(RecordKey key) {
        SharedRecord own = ofNode.get(key);
        return own != null && version(key) < own.version() ? new Decision(own, OverrideScope.NODE) : latest.get(key);
    }

    /** Who made the latest change to a key; null if that change has expired since. */
    public @Nullable Origin changedBy(RecordKey key) {
        Decision last = lastChange(key);
        if (last == null) {
            return new Origin("cluster", "a peer", "it no longer has this record", Instant.ofEpochMilli(wallMillis));
        }
        return last.record().untilMillis() <= wallMillis ? null : last.origin();
    }

    /** Who made the latest change to a key and why, or that it expired. For events. */
    public String cause(RecordKey key) {
        return Objects.toString(changedBy(key), "the override has expired");
    }

    /** The wall time at which the next active decision expires, or {@link SharedRecord#FOREVER}. */
    long nextExpiryMillis() {
        return active.stream()
                .mapToLong(decision -> decision.record().untilMillis())
                .min()
                .orElse(SharedRecord.FOREVER);
    }
}
