package io.millrace.sessionsync.table;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.key.KeyKind;
import java.util.concurrent.TimeUnit;

/** A table whose ticks are seconds, with a hand-moved clock. */
final class TableRig {

    static final long NOON = 1_800_000_000_000L;
    static final long IDLE_MILLIS = 64_000;
    static final long ABSOLUTE_MILLIS = 640_000;

    final Voids voids = new Voids();
    final HybridClock clock = new HybridClock();
    final Entries entries = new Entries();
    final SessionTable table;
    final SessionReader reader;
    long seconds = 1_000;

    TableRig(KeyKind kind, int origin, long maximumEntries) {
        this.table = new SessionTable(
                new TableShape(1, kind, IDLE_MILLIS, ABSOLUTE_MILLIS, maximumEntries, 8),
                voids,
                clock,
                origin,
                Pace.UNBROKEN);
        this.reader = table.newReader();
    }

    long nanos() {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    long wall() {
        return NOON + 1_000 * seconds;
    }

    Change assign(long key, long endpoint) {
        return table.assign(0, key, endpoint, nanos(), wall());
    }

    Change voidKey(long key) {
        return table.voidKey(0, key, nanos(), wall());
    }

    Change merge(long key, long version, int origin, long endpoint, boolean voided, int seenAge, int bornAge) {
        entries.clear();
        entries.add(0, key, version, endpoint);
        entries.describe(origin, voided, false, seenAge, bornAge);
        return table.merge(entries, 0, true, nanos(), wall());
    }

    long endpoint(long key) {
        return reader.endpoint(0, key, nanos());
    }

    /** Moves time on, with every slot looked at on the way. */
    void passSeconds(long count) {
        table.sweep(nanos());
        for (long i = 0; i < count; i++) {
            seconds++;
            table.sweep(nanos());
        }
    }

    /** Everything that this table would tell, merged by another. */
    void tellAll(TableRig other) {
        for (int leaf = 0; leaf < table.shape().leaves(); leaf++) {
            entries.clear();
            table.copyLeaf(leaf, entries, nanos());
            for (int i = 0; i < entries.size(); i++) {
                other.table.merge(entries, i, true, other.nanos(), other.wall());
            }
        }
    }
}
