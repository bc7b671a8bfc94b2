package io.millrace.sessionsync.shared;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.shared.SharedMessage.Sums;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The latest record for each key. Merging the same records in any order, any number of times, gives the same map.
 *
 * <p>Tombstones and expired records have no time limit, so a node that returns after months learns what was cleared.
 * They go only when the map is full, the one that ended first. The highest version that went is the <em>horizon</em>.
 * A node that was last in sync before a peer's horizon may have missed a tombstone that no longer exists, so it drops
 * what it had then and takes the peer's records instead.
 *
 * <p>A {@link #bulk} map has no horizon: it turns over so fast that both sides of a partition could drop active records.
 * Its records must expire, because one whose tombstone was evicted can return.
 *
 * <p>Threading: any thread. Limits: {@link #MAX_RECORDS}, or {@link #MAX_BULK_RECORDS} in a {@link #bulk} map.
 */
@NullMarked
public final class SharedMap {

    /** Including tombstones. Applications keep their active records well below this. */
    public static final int MAX_RECORDS = 8_192;

    /** The same for a bulk map. */
    public static final int MAX_BULK_RECORDS = 1 << 17;

    /** The parts in which nodes compare and repair a map. The numbers are part of the protocol. */
    static final int BUCKETS = 64;

    static final int BULK_BUCKETS = 256;

    /** More than {@link #nextVersion} can add to the time of a version. */
    private static final long REWIND_MARGIN_MILLIS = 70_000;

    private static final Comparator<SharedRecord> BY_END =
            Comparator.comparingLong(SharedRecord::endMillis).thenComparing(SharedRecord.ORDER);

    /** Versions can stay ahead of the clock, and tombstones that ended by them would displace active records. */
    private static final Comparator<SharedRecord> BY_EXPIRY =
            Comparator.comparingLong(SharedRecord::untilMillis).thenComparing(SharedRecord.ORDER);

    private final int maxRecords;
    private final boolean bulk;
    private final List<Map<RecordKey, SharedRecord>> buckets = new ArrayList<>();
    private final NavigableSet<SharedRecord> byEnd;
    private final long[] sums;
    private Runnable onChange;
    private Consumer<RecordKey> onKey = _ -> {};
    private long newest;
    private long horizon;
    private long syncedVersion;

    /**
     * Everything that a map needs to continue after a restart.
     *
     * @param records in {@link SharedRecord#ORDER}
     * @param horizon the highest version that was evicted here or on a peer
     * @param syncedVersion the highest version at the last time that a peer had the same records
     */
    public record Snapshot(List<SharedRecord> records, long horizon, long syncedVersion) {
        public static final Snapshot EMPTY = new Snapshot(List.of(), 0, 0);

        public Snapshot {
            records = List.copyOf(records);
        }
    }

    /** An empty map. {@code onChange} runs under its lock and must not block. */
    public SharedMap(Runnable onChange) {
        this(MAX_RECORDS, onChange);
    }

    SharedMap(int maxRecords, Runnable onChange) {
        this(maxRecords, false, onChange);
    }

    SharedMap(int maxRecords, boolean bulk, Runnable onChange) {
        this.maxRecords = maxRecords;
        this.onChange = onChange;
        this.bulk = bulk;
        this.byEnd = new TreeSet<>(bulk ? BY_EXPIRY : BY_END);
        this.sums = new long[bulk ? BULK_BUCKETS : BUCKETS];
        for (int i = 0; i < sums.length; i++) {
            buckets.add(new HashMap<>());
        }
    }

    /**
     * An empty map for so many records that its user must {@link #watch} single keys instead of taking snapshots. The
     * {@code untilMillis} of a tombstone is the time at which it was written.
     */
    public static SharedMap bulk() {
        return new SharedMap(MAX_BULK_RECORDS, true, () -> {});
    }

    /** Sets who learns of each key whose record came or went, and then of the change. Neither may block. */
    public synchronized void watch(Consumer<RecordKey> keys, Runnable changes) {
        onKey = keys;
        onChange = changes;
    }

    /**
     * A version for a new record: the wall time, or above all that this map has seen if that is later.
     *
     * <p>Why: a clock that was ahead leaves a version that the wall time reaches only much later. Until then, the low
     * bits count the seconds up to that version, so writers that do not see each other's records are still ordered by
     * time.
     */
    public synchronized long nextVersion(long wallMillis) {
        long leadMillis = HybridClock.millis(newest) - wallMillis;
        if (leadMillis <= 0) {
            return Math.max(HybridClock.version(wallMillis), newest + 1);
        }
        long ceiling = newest | (leadMillis / 1000 < 0xffff ? 0xffffL : 0xffff_ffffL);
        return Math.max(ceiling - (HybridClock.millis(ceiling) - wallMillis) / 1000, newest + 1);
    }

    /**
     * Lowers the versions that are ahead of both the wall time and {@code others}, so that a later record of another
     * map wins. They stay in their order, and above the rest. Only for a map that is not replicated.
     */
    public synchronized void rewind(Snapshot others, long wallMillis) {
        long floor = others.records().isEmpty() ? 0 : others.records().getLast().version();
        long limitMillis = Math.max(wallMillis, HybridClock.millis(floor)) + REWIND_MARGIN_MILLIS;
        if (HybridClock.millis(newest) <= limitMillis) {
            return;
        }
        newest = floor;
        for (SharedRecord old : snapshot().records()) {
            remove(old);
            long version = HybridClock.millis(old.version()) <= limitMillis ? old.version() : newest + 1;
            mergeOne(new SharedRecord(old.key(), version, old.value(), old.author(), old.untilMillis()));
        }
        onChange.run();
    }

    /** Merges records as one change. Returns whether the map changed. */
    public synchronized boolean merge(Collection<SharedRecord> incoming) {
        boolean changed = false;
        for (SharedRecord record : incoming) {
            changed |= mergeOne(record);
        }
        if (changed) {
            onChange.run();
        }
        return changed;
    }

    private boolean mergeOne(SharedRecord record) {
        int bucket = bucket(record.key());
        SharedRecord known = buckets.get(bucket).get(record.key());
        if (known != null) {
            if (SharedRecord.ORDER.compare(record, known) <= 0) {
                return false;
            }
            remove(known);
        }
        buckets.get(bucket).put(record.key(), record);
        byEnd.add(record);
        sums[bucket] += record.fingerprint();
        onKey.accept(record.key());
        newest = Math.max(newest, record.version());
        if (byEnd.size() <= maxRecords) {
            return true;
        }
        SharedRecord evicted = byEnd.first();
        remove(evicted);
        if (!bulk) {
            horizon = Math.max(horizon, evicted.version());
        }
        return !evicted.equals(record);
    }

    private void remove(SharedRecord record) {
        int bucket = bucket(record.key());
        buckets.get(bucket).remove(record.key());
        byEnd.remove(record);
        sums[bucket] -= record.fingerprint();
        onKey.accept(record.key());
    }

    /** The record for a key, which may be inactive. */
    public synchronized @Nullable SharedRecord get(RecordKey key) {
        return buckets.get(bucket(key)).get(key);
    }

    public synchronized Snapshot snapshot() {
        List<SharedRecord> all = new ArrayList<>(byEnd);
        all.sort(SharedRecord.ORDER);
        return new Snapshot(all, horizon, syncedVersion);
    }

    /** Continues from a stored snapshot. Call it before the map is replicated. */
    public synchronized void restore(Snapshot stored) {
        horizon = stored.horizon();
        syncedVersion = stored.syncedVersion();
        merge(stored.records());
    }

    synchronized long[] sums() {
        return sums.clone();
    }

    synchronized Sums summary() {
        return new Sums(horizon, Arrays.stream(sums).boxed().toList());
    }

    /** Compares with a peer's map, and returns one bit for each bucket that differs. */
    synchronized BitSet compare(Sums peer) {
        long peerHorizon = peer.horizon();
        if (peerHorizon > horizon) {
            horizon = peerHorizon;
            if (peerHorizon > syncedVersion) {
                dropSynced();
            }
        }
        BitSet differing = new BitSet();
        for (int bucket = 0; bucket < sums.length; bucket++) {
            differing.set(bucket, sums[bucket] != peer.buckets().get(bucket));
        }
        if (differing.isEmpty() && syncedVersion != newest) {
            syncedVersion = newest;
            onChange.run();
        }
        return differing;
    }

    /* The cluster had these records. It returns those that still hold. */
    private void dropSynced() {
        byEnd.stream()
                .filter(record -> record.version() <= syncedVersion)
                .toList()
                .forEach(this::remove);
        syncedVersion = 0;
        onChange.run();
    }

    /** The number of buckets. */
    public int buckets() {
        return sums.length;
    }

    /** The bucket of a key, which is the same on every node and in every release. */
    public int bucket(RecordKey key) {
        return (int) key.hash() & (sums.length - 1);
    }

    public synchronized List<SharedRecord> inBucket(int bucket) {
        return List.copyOf(buckets.get(bucket).values());
    }
}
