package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.SessionTable;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Copies the tables of a replica to that of a successor process: first all sessions, then those that change.
 *
 * <p>Threading: the thread of the replica. Later releases must read what this one writes.
 */
@NullMarked
public final class SessionTransfer {

    /** Small enough not to delay a turn of the replica noticeably. */
    private static final int BATCH_BYTES = 512 * 1024;

    private static final int MAX_CHANGES = 1 << 20;
    private static final int VOIDED = 1;
    private static final int RETURNED = 2;

    /** Encoded sessions, and whether the next batch is ready already. */
    public record Batch(ByteBuffer bytes, boolean more) {}

    private final Store store;
    private final Entries entries = new Entries();
    private @Nullable ChangeLog changes;
    private long position;
    private int tableIndex;
    private int leaf;

    SessionTransfer(Store store) {
        this.store = store;
    }

    /** Writes the control records, which the successor needs before its tables. */
    public void writeControl(DataOutput out) throws IOException {
        out.writeInt(store.control().records().size());
        for (ControlRecord each : store.control().records()) {
            out.writeInt(each.kind());
            out.writeInt(each.scope());
            out.writeLong(each.subject());
            out.writeLong(each.version());
            out.writeInt(each.origin());
            out.writeLong(each.value());
        }
    }

    public void readControl(DataInput in) throws IOException {
        for (int left = in.readInt(); left > 0; left--) {
            store.merge(new ControlRecord(
                    in.readInt(), in.readInt(), in.readLong(), in.readLong(), in.readInt(), in.readLong()));
        }
    }

    /** The sessions that no batch has carried yet as they are now; no bytes if there are none. */
    public Batch nextBatch() throws IOException {
        ChangeLog log = changes;
        if (log == null || position < log.tail()) {
            log = new ChangeLog(MAX_CHANGES);
            changes = log;
            store.alsoLogTo(log);
            position = log.head();
            tableIndex = 0;
            leaf = 0;
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        List<SessionTable> tables = store.tables();
        while (tableIndex < tables.size() && bytes.size() < BATCH_BYTES) {
            SessionTable table = tables.get(tableIndex);
            table.copyLeaf(leaf++, entries, store.nowNanos());
            write(table, out);
            if (leaf == table.shape().leaves()) {
                tableIndex++;
                leaf = 0;
            }
        }
        for (; position < log.head() && bytes.size() < BATCH_BYTES; position++) {
            SessionTable table = store.tableOrNull(log.subject(position));
            if (table != null) {
                table.copy(log.hi(position), log.lo(position), entries, store.nowNanos());
                write(table, out);
            }
        }
        log.told(position);
        return new Batch(ByteBuffer.wrap(bytes.toByteArray()), tableIndex < tables.size() || position < log.head());
    }

    private void write(SessionTable table, DataOutput out) throws IOException {
        if (entries.size() > 0) {
            out.writeLong(table.shape().name());
            out.writeShort(entries.size());
        }
        for (int i = 0; i < entries.size(); i++) {
            out.writeLong(entries.hi(i));
            out.writeLong(entries.lo(i));
            out.writeLong(entries.version(i));
            out.writeLong(entries.endpoint(i));
            out.writeShort(entries.origin(i));
            out.writeByte((entries.voided(i) ? VOIDED : 0) | (entries.returned(i) ? RETURNED : 0));
            out.writeShort(entries.seenAge(i));
            out.writeShort(entries.bornAge(i));
        }
        entries.clear();
    }

    /**
     * Merges a batch. The sessions of tables that this replica lacks are dropped.
     *
     * @param serving whether this replica has clients already. They keep their endpoints, and its peers get the new sessions
     */
    public void merge(ByteBuffer batch, boolean serving) {
        while (batch.hasRemaining()) {
            SessionTable table = store.tableOrNull(batch.getLong());
            entries.clear();
            for (int left = batch.getShort(); left > 0; left--) {
                entries.add(batch.getLong(), batch.getLong(), batch.getLong(), batch.getLong());
                int origin = Short.toUnsignedInt(batch.getShort());
                int flags = batch.get();
                entries.describe(
                        origin, (flags & VOIDED) != 0, (flags & RETURNED) != 0, batch.getShort(), batch.getShort());
            }
            if (table != null) {
                store.inherit(table, entries, serving);
            }
        }
        entries.clear();
    }
}
