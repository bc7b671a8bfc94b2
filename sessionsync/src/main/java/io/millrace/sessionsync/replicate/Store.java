package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.clock.VersionFilter;
import io.millrace.sessionsync.control.ControlMap;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.table.Change;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.SessionReader;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import io.millrace.sessionsync.table.Voids;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** All that a node knows, and the logs of what it was the first to know. */
final class Store implements Publisher.Drain {

    static final int CONTROL = 0;
    static final int DELTA = 1;

    private static final int CONTROL_CHANGES = 1 << 12;

    private final Voids voids = new Voids();
    private final HybridClock clock = new HybridClock();
    private final LastUses uses = new LastUses();
    private final Pace pace;
    private final int origin;
    private final ControlMap control;
    private final ClockSteps steps;
    private final ChangeLog[] logs;
    private volatile Tables tables = Tables.NONE;
    /** Null unless a successor copies the tables. */
    private ChangeLog transferLog;

    private boolean settled;
    private long nowNanos;
    private long wallMillis;
    private long skipped;
    private long merged;
    private long refused;
    private long ahead;
    private long lacked;

    Store(Settings settings, Consumer<ControlRecord> onControl, Pace pace) {
        this.pace = pace;
        origin = Mix.origin(settings.self().name());
        control = new ControlMap(voids, clock, origin, onControl);
        steps = new ClockSteps(clock, origin, this::restamp);
        logs = new ChangeLog[] {new ChangeLog(CONTROL_CHANGES), new ChangeLog(settings.logChanges())};
        tables(settings.tables());
    }

    /** What is now, until the next call. */
    void at(long nanos, long wall) {
        nowNanos = nanos;
        wallMillis = wall;
        steps.onTime(wall);
    }

    /*
     * Void sessions go first, or a lower version of their endpoint's record would revive them. The others get the
     * version after that of the records, so they stay.
     */
    private long restamp(VersionFilter wrong) {
        clock.reset();
        uses.onClockStep(wallMillis);
        tables.all().forEach(table -> table.sweepAll(wrong, nowNanos, wallMillis));
        List<ControlRecord> wrongRecords = new ArrayList<>();
        for (ControlRecord record : control.records()) {
            if (wrong.matches(record.version(), record.origin())) {
                wrongRecords.add(record);
            } else {
                clock.onSeen(record.version(), wallMillis);
            }
        }
        long version = clock.afterAll(wallMillis);
        for (ControlRecord record : wrongRecords) {
            control.restamp(record, version, wallMillis);
            logs[CONTROL].append(record.kind(), record.scope(), record.subject());
        }
        for (SessionTable table : tables.all()) {
            table.restamp(
                    wrong,
                    version + 1,
                    (hi, lo) -> changed(Change.REPLACED, table.shape().name(), hi, lo));
        }
        clock.onSeen(version + 2, wallMillis);
        return version + 1;
    }

    long nowNanos() {
        return nowNanos;
    }

    /** Has tables of these shapes from now on; whether that changes anything. One that was there keeps its sessions. */
    boolean tables(List<TableShape> shapes) {
        List<SessionTable> next = shapes.stream().map(this::table).toList();
        boolean changed = !next.equals(tables.all());
        List<SessionTable> before = tables.all();
        tables = new Tables(next);
        before.forEach(this::leadOn);
        return changed;
    }

    /* Connections that began earlier go on for as long as they like, and prolong their sessions where these are now. */
    private void leadOn(SessionTable before) {
        SessionTable now = tableOrNull(before.shape().name());
        if (now != null && now != before) {
            before.succeededBy(now);
        }
    }

    private SessionTable table(TableShape shape) {
        SessionTable before = tableOrNull(shape.name());
        if (before != null && before.shape().equals(shape)) {
            return before;
        }
        SessionTable table = new SessionTable(shape, voids, clock, origin, pace);
        if (before != null) {
            move(before, table);
        }
        settled = false;
        table.yielding(true);
        return table;
    }

    private void move(SessionTable from, SessionTable to) {
        Entries moving = new Entries();
        for (int leaf = 0; leaf < from.shape().leaves(); leaf++) {
            moving.clear();
            from.copyLeaf(leaf, moving, nowNanos);
            for (int i = 0; i < moving.size(); i++) {
                to.merge(moving, i, true, nowNanos, wallMillis);
            }
        }
    }

    /** Whether every table has been compared with those of all others, since it is there. */
    boolean settled() {
        return settled;
    }

    /** What this node assigns from now on gives way to the assignments of the others, until it {@link #settle}s. */
    void unsettle() {
        settled = false;
        tables.all().forEach(table -> table.yielding(true));
    }

    void onPeerLost(String name) {
        uses.onLost(name, wallMillis);
    }

    void onPeerBack(String name) {
        uses.onBack(name, wallMillis);
    }

    boolean recordsUses() {
        return uses.records(wallMillis);
    }

    @Override
    public void onUsed(long name, long hi, long lo, long endpoint) {
        uses.onUse(name, hi, lo, endpoint, wallMillis);
    }

    void settle() {
        settled = true;
        tables.all().forEach(table -> table.yielding(false));
    }

    /** Any thread. */
    List<SessionTable> tables() {
        return tables.all();
    }

    /** Any thread. */
    SessionTable tableOrNull(long name) {
        return tables.namedOrNull(name);
    }

    ControlMap control() {
        return control;
    }

    ChangeLog log(int stream) {
        return logs[stream];
    }

    long merged() {
        return merged;
    }

    /** Entries that were none. */
    long refused() {
        return refused;
    }

    /** Entries that are further ahead of this node's clock than is believed. */
    long ahead() {
        return ahead;
    }

    /** Entries that this node did not have, or had otherwise, whether or not it could take them in. */
    long lacked() {
        return lacked;
    }

    /** Entries of tables that this node does not have. */
    long skipped() {
        return skipped;
    }

    void sweep() {
        for (SessionTable table : tables.all()) {
            table.sweep(nowNanos);
        }
    }

    @Override
    public void onBound(long name, long hi, long lo, long endpoint) {
        SessionTable table = tableOrNull(name);
        if (table == null) {
            skipped++;
        } else {
            changed(table.bind(hi, lo, endpoint, nowNanos, wallMillis), name, hi, lo);
        }
    }

    @Override
    public void onAssigned(long name, long hi, long lo, long endpoint) {
        SessionTable table = tableOrNull(name);
        if (table == null) {
            skipped++;
        } else {
            changed(table.assign(hi, lo, endpoint, nowNanos, wallMillis), name, hi, lo);
        }
    }

    @Override
    public void onVoided(long name, long hi, long lo) {
        SessionTable table = tableOrNull(name);
        if (table == null) {
            skipped++;
        } else {
            changed(table.voidKey(hi, lo, nowNanos, wallMillis), name, hi, lo);
        }
    }

    void say(int kind, int scope, long subject, long value) {
        if (control.sayOrNull(kind, scope, subject, value, wallMillis) != null) {
            logs[CONTROL].append(kind, scope, subject);
        }
    }

    /** Takes in what a peer told of a table. */
    void merge(long name, Entries entries, boolean evict) {
        SessionTable table = tableOrNull(name);
        if (table == null) {
            skipped += entries.size();
            return;
        }
        if (!uses.isEmpty()) {
            reassertUsed(table, entries);
        }
        for (int i = 0; i < entries.size(); i++) {
            Change change = table.merge(entries, i, evict, nowNanos, wallMillis);
            if (transferLog != null && change.worthTelling()) {
                transferLog.append(name, entries.hi(i), entries.lo(i));
            }
            refused += change == Change.REFUSED ? 1 : 0;
            ahead += change == Change.AHEAD ? 1 : 0;
            lacked += lacking(change) ? 1 : 0;
            pace.onProgress(i, i + 1, Pace.TABLE_STEP);
        }
        merged += entries.size();
    }

    /* The version of a binding in conflict becomes the time of its last use, so the usual rule of merging decides. */
    private void reassertUsed(SessionTable table, Entries entries) {
        long name = table.shape().name();
        SessionReader reader = table.newReader();
        for (int i = 0; i < entries.size(); i++) {
            long assignedMillis = HybridClock.millis(entries.version(i));
            if (!entries.voided(i) && uses.wasMissing(entries.origin(i), assignedMillis)) {
                long hi = entries.hi(i);
                long lo = entries.lo(i);
                long own = reader.endpoint(hi, lo, nowNanos);
                long usedMillis = own == entries.endpoint(i) ? 0 : uses.lastUseMillis(name, hi, lo, own);
                if (own != 0 && usedMillis > assignedMillis) {
                    changed(table.reassert(hi, lo, HybridClock.version(usedMillis)), name, hi, lo);
                }
            }
        }
    }

    /** Writes all further changes to this log too, also those that come from peers; null for none. */
    void alsoLogTo(ChangeLog log) {
        transferLog = log;
    }

    /** See {@link SessionTransfer#merge}. */
    void inherit(SessionTable table, Entries entries, boolean serving) {
        SessionReader reader = table.newReader();
        for (int i = 0; i < entries.size(); i++) {
            long own = serving ? reader.endpoint(entries.hi(i), entries.lo(i), nowNanos) : 0;
            if (own == 0 || own == entries.endpoint(i)) {
                Change change = table.merge(entries, i, true, nowNanos, wallMillis);
                if (serving) {
                    changed(change, table.shape().name(), entries.hi(i), entries.lo(i));
                }
            }
        }
    }

    void merge(ControlRecord record) {
        control.merge(record, wallMillis);
    }

    private static boolean lacking(Change change) {
        return change == Change.ADDED
                || change == Change.REPLACED
                || change == Change.NO_ROOM
                || change == Change.AHEAD;
    }

    private void changed(Change change, long name, long hi, long lo) {
        if (change.worthTelling()) {
            logs[DELTA].append(name, hi, lo);
            if (transferLog != null) {
                transferLog.append(name, hi, lo);
            }
        } else if (change == Change.REFUSED) {
            refused++;
        }
    }
}
