package io.millrace.proxy.control.decision;

import io.millrace.proxy.config.PoolIdentities;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The state and weight records of a node or of its cluster, by their target on this node.
 *
 * <p>A record's key has the names of the pool and the zone at the time of the call, so one target can have several
 * keys. Its latest record counts. A copy under another key keeps the version, so it loses against any later call.
 *
 * <p>Threading: immutable. Limits: the newest {@value #MAX_RENAMES} renames are remembered.
 */
@NullMarked
final class OverrideRecords {

    static final int MAX_RENAMES = 500;

    /** The expiry of a tombstone that gives up its key but does not end the override under its other keys. */
    private static final long RETIRED = 0;

    /** A record with its key as written, and with the name that the pool has on this node. */
    record Entry(SharedRecord record, OverrideKey written, OverrideKey local) {}

    private final PoolIdentities pools;
    private final PoolRenames renames;
    private final long wallMillis;
    private final List<Entry> active = new ArrayList<>();
    private final Map<OverrideKey, Entry> latest = new HashMap<>();
    private final Map<OverrideKey, Long> versions = new HashMap<>();

    /** @param records oldest first */
    OverrideRecords(List<SharedRecord> records, PoolIdentities pools, long wallMillis) {
        this.pools = pools;
        this.wallMillis = wallMillis;
        renames = new PoolRenames(records, pools.names());
        for (SharedRecord record : records) {
            OverrideKey key = OverrideKey.parse(record.key());
            if (key == null) {
                continue;
            }
            String pool = key.scope().pool();
            Entry entry = new Entry(record, key, pool == null ? key : key.inPool(renames.localName(pool)));
            versions.put(entry.local().target(), record.version());
            if (record.untilMillis() != RETIRED) {
                latest.put(entry.local().target(), entry);
            }
            if (record.activeAt(wallMillis)) {
                active.add(entry);
            }
        }
    }

    boolean isFor(PoolIdentities other) {
        return pools.equals(other);
    }

    String localName(String pool) {
        return renames.localName(pool);
    }

    /** The active records that are the latest of their target, oldest first. */
    List<Entry> current() {
        return active.stream()
                .filter(entry -> entry.equals(latest.get(entry.local().target())))
                .toList();
    }

    /** The latest record of the target of {@code entry}, if it has a later version. */
    @Nullable
    SharedRecord laterThan(Entry entry) {
        Entry last = latest.get(entry.local().target());
        return last != null && last.record().version() > entry.record().version() ? last.record() : null;
    }

    /** Overwrites each active record that a later one has replaced, so that it cannot return. */
    List<SharedRecord> outdated() {
        List<SharedRecord> copies = new ArrayList<>();
        for (Entry entry : active) {
            SharedRecord later = laterThan(entry);
            if (later != null) {
                copies.add(copy(later, entry.record().key(), later.version()));
            }
        }
        return copies;
    }

    /** Tombstones for these records of a node that later ones of its cluster have replaced. */
    List<SharedRecord> replacedBy(OverrideRecords cluster) {
        List<SharedRecord> tombstones = new ArrayList<>();
        for (Entry entry : active) {
            SharedRecord later = cluster.laterThan(entry);
            if (later != null) {
                tombstones.add(new SharedRecord(
                        entry.record().key(), entry.record().version() + 1, null, later.author(), RETIRED));
            }
        }
        return tombstones;
    }

    /**
     * The records that take these overrides to the pools of the next configuration.
     *
     * @param cluster the records that can hide these; this object for the cluster's own
     * @param version above that of every known record
     */
    List<SharedRecord> moveTo(PoolIdentities next, OverrideRecords cluster, long version, Author author) {
        Map<String, String> successors = pools.successorsIn(next);
        List<SharedRecord> records = new ArrayList<>(copies(next, successors, cluster));
        Set<String> overridden = active.stream()
                .map(entry -> entry.local().scope().pool())
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
        Map<RecordKey, String> renamed = successors.entrySet().stream()
                .filter(rename -> !next.names().contains(rename.getKey()))
                .sorted(Comparator.comparing(rename -> !overridden.contains(rename.getKey())))
                .limit(MAX_RENAMES)
                .collect(Collectors.toMap(
                        rename -> PoolRenames.key(rename.getKey(), rename.getValue()), Map.Entry::getValue));
        renamed.forEach(
                (key, name) -> records.add(new SharedRecord(key, version + 1, name, author, SharedRecord.FOREVER)));

        Set<String> forgetting = forgetting(next, successors, renamed.keySet());
        for (SharedRecord rename : renames.records()) {
            if (forgetting.contains(renames.localName(PoolRenames.newName(rename)))) {
                records.add(new SharedRecord(rename.key(), version, null, author, SharedRecord.FOREVER));
            }
        }
        for (Entry entry : active) {
            String pool = entry.local().scope().pool();
            String written = entry.written().scope().pool();
            if (forgetting.contains(pool) && !Objects.equals(written, pool) && !successors.containsValue(written)) {
                records.add(
                        new SharedRecord(entry.record().key(), entry.record().version() + 1, null, author, RETIRED));
            }
        }
        return records;
    }

    /** Each override under the next name of its pool, where it outlives the old names. */
    private List<SharedRecord> copies(PoolIdentities next, Map<String, String> successors, OverrideRecords cluster) {
        List<SharedRecord> copies = new ArrayList<>();
        for (Entry entry : current()) {
            String pool = entry.local().scope().pool();
            if (pool == null || !pools.names().contains(pool)) {
                continue;
            }
            String name = successors.getOrDefault(pool, pool);
            OverrideKey key = entry.local().inPool(name);
            long version = entry.record().version();
            if (!next.names().contains(pool) && !pools.names().contains(name)) {
                // An earlier, unrelated pool of that name may have left a later tombstone.
                version = Math.max(version, 1 + Math.max(endedVersion(key), cluster.endedVersion(key)));
            }
            copies.add(copy(entry.record(), key.recordKey(), version));
        }
        return copies;
    }

    private long endedVersion(OverrideKey key) {
        Entry last = latest.get(key.target());
        boolean applies = last != null && last.record().activeAt(wallMillis);
        return applies ? 0 : versions.getOrDefault(key.target(), 0L);
    }

    /** The pools that give up their other names, because another pool takes one or there is no room. */
    private Set<String> forgetting(PoolIdentities next, Map<String, String> successors, Set<RecordKey> renamed) {
        Set<String> forgetting = new HashSet<>();
        for (String name : next.names()) {
            String owner = renames.localName(name);
            boolean staysApart = next.names().contains(owner)
                    || (successors.containsKey(owner) && !name.equals(successors.get(owner)));
            if (!owner.equals(name) && pools.names().contains(owner) && staysApart) {
                forgetting.add(owner);
            }
        }
        renames.records().reversed().stream()
                .filter(rename -> !renamed.contains(rename.key()))
                .skip(MAX_RENAMES - renamed.size())
                .forEach(rename -> forgetting.add(renames.localName(PoolRenames.newName(rename))));
        return forgetting;
    }

    private static SharedRecord copy(SharedRecord record, RecordKey key, long version) {
        return new SharedRecord(key, version, record.value(), record.author(), record.untilMillis());
    }
}
