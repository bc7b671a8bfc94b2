package io.millrace.sessionsync.control;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.table.Voids;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * All control records, the latest about each subject.
 *
 * <p>Threading: one thread. Limits: {@link #MAXIMUM} records, the latest; all nodes keep the same, in whichever order they are told.
 * <br>Why: endpoints come and go for as long as a cluster lives. Of one that went so long ago hardly a session is left.
 */
public final class ControlMap {

    /** The most records: 65,536, some five megabytes. */
    public static final int MAXIMUM = 1 << 16;

    private record Key(int kind, int scope, long subject) {
        static Key of(ControlRecord record) {
            return new Key(record.kind(), record.scope(), record.subject());
        }
    }

    private static final Comparator<ControlRecord> BY_AGE = Comparator.comparingLong(ControlRecord::version)
            .thenComparingInt(ControlRecord::origin)
            .thenComparingLong(ControlRecord::subject)
            .thenComparingInt(ControlRecord::kind)
            .thenComparingInt(ControlRecord::scope);

    private final Map<Key, ControlRecord> records = new HashMap<>();
    private final NavigableSet<ControlRecord> byAge = new TreeSet<>(BY_AGE);
    private final int maximum;
    private final Voids voids;
    private final HybridClock clock;
    private final int origin;
    private final Consumer<ControlRecord> onChange;
    private long root;
    private long refused;

    /** An empty map that hands on what it voids, and tells {@code onChange} of every record that is new to it. */
    public ControlMap(Voids voids, HybridClock clock, int origin, Consumer<ControlRecord> onChange) {
        this(voids, clock, origin, onChange, MAXIMUM);
    }

    ControlMap(Voids voids, HybridClock clock, int origin, Consumer<ControlRecord> onChange, int maximum) {
        this.voids = voids;
        this.clock = clock;
        this.origin = origin & 0xffff;
        this.onChange = onChange;
        this.maximum = maximum;
    }

    /** Says something anew; {@code null} when clocks are so far apart that no node would take it in. */
    public ControlRecord sayOrNull(int kind, int scope, long subject, long value, long wallMillis) {
        ControlRecord known = records.get(new Key(kind, scope, subject));
        long version = known == null
                ? clock.afterAll(wallMillis)
                : Math.max(clock.afterAll(wallMillis), clock.after(known.version(), wallMillis));
        ControlRecord record = new ControlRecord(kind, scope, subject, version, origin, value);
        return merge(record, wallMillis) ? record : null;
    }

    /** Takes in what a node said; whether it was new. */
    public boolean merge(ControlRecord record, long wallMillis) {
        if (!HybridClock.credible(record.version(), wallMillis) || record.subject() == 0) {
            refused++;
            return false;
        }
        Key key = Key.of(record);
        ControlRecord known = records.get(key);
        if (known != null && !record.follows(known)) {
            return false;
        }
        boolean full = known == null && records.size() == maximum;
        if (full && record.kind() != ControlRecord.KEY && BY_AGE.compare(record, oldest()) < 0) {
            refused++;
            return false;
        }
        clock.onSeen(record.version(), wallMillis);
        if (known != null) {
            remove(known);
        } else if (full) {
            remove(oldest());
        }
        records.put(key, record);
        byAge.add(record);
        root += record.fingerprint();
        if (record.kind() == ControlRecord.VOID) {
            voids.add(record.subject(), record.version());
        }
        onChange.accept(record);
        return true;
    }

    /** Gives one of this map's records another version, which may be lower. */
    public void restamp(ControlRecord old, long version, long wallMillis) {
        remove(old);
        if (old.kind() == ControlRecord.VOID) {
            voids.lower(old.subject(), version);
        }
        merge(
                new ControlRecord(old.kind(), old.scope(), old.subject(), version, old.origin(), old.value()),
                wallMillis);
    }

    /* The key stays as long as the cluster. */
    private ControlRecord oldest() {
        ControlRecord first = byAge.first();
        return first.kind() == ControlRecord.KEY ? byAge.higher(first) : first;
    }

    private void remove(ControlRecord record) {
        records.remove(Key.of(record));
        byAge.remove(record);
        root -= record.fingerprint();
    }

    /** The record about a subject, {@code null} when nothing was said lately. */
    public ControlRecord recordOrNull(int kind, int scope, long subject) {
        return records.get(new Key(kind, scope, subject));
    }

    /** All records, the oldest first. */
    public NavigableSet<ControlRecord> records() {
        return Collections.unmodifiableNavigableSet(byAge);
    }

    /** The sum over all records, equal on two nodes that know the same. */
    public long root() {
        return root;
    }

    /** How many records were not taken in: too old for a full map, or of a version out of reach. */
    public long refused() {
        return refused;
    }
}
