package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * A copy of some of a node's sessions, which can be assigned again after they were voided or their table was dropped.
 *
 * <p>Threading: one thread at a time. It waits for the thread of the tables, which does the work in slices between its
 * turns. Limits: sessions beyond the limit are counted and not copied.
 */
@NullMarked
public final class SessionCopy {
    /** Entries or buckets in one turn: a few milliseconds. */
    private static final int SLICE = 20_000;
    /** The unit of the ages in {@link Entries}. */
    private static final int AGE_TICKS = 64;

    private static final int TABLE = 0;
    private static final int HI = 1;
    private static final int LO = 2;
    private static final int ENDPOINT = 3;
    private static final int EXPIRES_NANOS = 4;
    private static final int COLUMNS = 5;

    public static final int BYTES_PER_SESSION = COLUMNS * Long.BYTES;

    private final ReplicaThread thread;
    private final int limit;
    private long[] rows = {};
    private int size;
    private long found;
    private int cursor;

    /** @param limit 0 to only count */
    public SessionCopy(ReplicaThread thread, int limit) {
        this.thread = thread;
        this.limit = limit;
    }

    /** Copies the sessions of a table whose endpoint is {@code wanted}, and returns how many there are. */
    public long add(SessionTable table, LongPredicate wanted) throws EngineException {
        Entries entries = new Entries();
        found = 0;
        cursor = 0;
        while (table.size() > 0 && cursor < table.shape().leaves()) {
            thread.await((replica, nowNanos, wallMillis) -> copySlice(table, wanted, entries, nowNanos));
        }
        return found;
    }

    private void copySlice(SessionTable table, LongPredicate wanted, Entries entries, long nowNanos) {
        TableShape shape = table.shape();
        for (int work = 0; work < SLICE && cursor < shape.leaves(); work += 1 + entries.size()) {
            entries.clear();
            table.copyLeaf(cursor++, entries, nowNanos);
            for (int i = 0; i < entries.size(); i++) {
                if (!entries.voided(i) && wanted.test(entries.endpoint(i))) {
                    found++;
                    keep(shape, entries, i, nowNanos);
                }
            }
        }
    }

    private void keep(TableShape shape, Entries entries, int index, long nowNanos) {
        if (size == limit) {
            return;
        }
        int row = size++ * COLUMNS;
        if (row == rows.length) {
            rows = Arrays.copyOf(rows, COLUMNS * (int) Math.min(limit, 2L * size + 64));
        }
        // The table learns of a use only every eighth of the idle time.
        long leftMillis = shape.idleMillis() * (AGE_TICKS + AGE_TICKS / 8 - entries.seenAge(index)) / AGE_TICKS;
        if (shape.absoluteMillis() > 0) {
            leftMillis =
                    Math.min(leftMillis, shape.absoluteMillis() * (AGE_TICKS - entries.bornAge(index)) / AGE_TICKS);
        }
        rows[row + TABLE] = shape.name();
        rows[row + HI] = entries.hi(index);
        rows[row + LO] = entries.lo(index);
        rows[row + ENDPOINT] = entries.endpoint(index);
        rows[row + EXPIRES_NANOS] = nowNanos + TimeUnit.MILLISECONDS.toNanos(leftMillis);
    }

    /** Assigns the sessions that would still be alive, on all nodes. Of two copies of one key, the first wins. */
    public void restore() throws EngineException {
        cursor = size;
        while (cursor > 0) {
            thread.await(this::restoreSlice);
        }
    }

    private void restoreSlice(Replica replica, long nowNanos, long wallMillis) {
        for (int end = Math.max(0, cursor - SLICE); cursor > end; ) {
            int row = --cursor * COLUMNS;
            if (nowNanos - rows[row + EXPIRES_NANOS] < 0) {
                replica.assign(
                        rows[row + TABLE], rows[row + HI], rows[row + LO], rows[row + ENDPOINT], nowNanos, wallMillis);
            }
        }
    }
}
