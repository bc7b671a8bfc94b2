package io.millrace.sessionsync.wire;

import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;

/**
 * Frames being written: {@link #begin}, records, {@link #end}.
 *
 * <p>Threading: one thread. Limits: the caller writes at most one record of entries a frame, which keeps a frame below
 * {@link FrameReader#MAXIMUM_BYTES}.
 */
public final class FrameWriter {

    static final int MAGIC = 'M';
    static final int VERSION = 1;
    static final int READY = 1;
    private static final int HEADER_BYTES = 9;

    private final Output out = new Output();
    private final EntriesCodec codec;
    private int body;

    /** One that writes long records of entries at this pace. */
    public FrameWriter(Pace pace) {
        this.codec = new EntriesCodec(pace);
    }

    /** Begins a frame of this node's {@code incarnation}; {@code ready} when it has all sessions. */
    public FrameWriter begin(long incarnation, boolean ready) {
        out.clear();
        out.u8(MAGIC);
        out.u8(VERSION);
        out.u8(VERSION);
        out.u8(HEADER_BYTES);
        out.fixed(incarnation, 8);
        out.u8(ready ? READY : 0);
        return this;
    }

    /** The frame, in an array of its own. */
    public byte[] end() {
        return out.copy();
    }

    /** See {@link FrameHandler#onOpen}. */
    public FrameWriter open(int stream, long start) {
        record(RecordType.OPEN);
        out.u8(stream);
        out.varint(start);
        return close();
    }

    /** See {@link FrameHandler#onRange}. */
    public FrameWriter range(int stream, long from, long to) {
        record(RecordType.RANGE);
        out.u8(stream);
        out.varint(from);
        out.varint(to);
        return close();
    }

    /** See {@link FrameHandler#onAck}. */
    public FrameWriter ack(int stream, long incarnation, long position, long missingUpTo) {
        record(RecordType.ACK);
        out.u8(stream);
        out.fixed(incarnation, 8);
        out.varint(position);
        out.varint(missingUpTo);
        return close();
    }

    /** See {@link FrameHandler#onEntries}. */
    public FrameWriter entries(long table, KeyKind kind, Entries entries) {
        record(RecordType.ENTRIES);
        codec.write(out, table, kind, entries);
        return close();
    }

    /** See {@link FrameHandler#onControl}. */
    public FrameWriter control(ControlRecord said) {
        record(RecordType.CONTROL);
        out.u8(said.kind());
        out.fixed(said.scope(), 2);
        out.fixed(said.subject(), 8);
        out.fixed(said.version(), 8);
        out.fixed(said.origin(), 2);
        out.fixed(said.value(), 8);
        return close();
    }

    /** See {@link FrameHandler#onRoots}. */
    public FrameWriter roots(long round, long controlRoot, long[] tables, long[] roots, int count) {
        record(RecordType.ROOTS);
        out.fixed(round, 8);
        out.fixed(controlRoot, 8);
        out.varint(count);
        for (int i = 0; i < count; i++) {
            out.fixed(tables[i], 8);
            out.fixed(roots[i], 8);
        }
        return close();
    }

    /** See {@link FrameHandler#onDiffering}. */
    public FrameWriter differing(long round, boolean control, long[] tables, int count, boolean whole) {
        record(RecordType.DIFFERING);
        out.fixed(round, 8);
        out.u8(control ? 1 : 0);
        return numbers(tables, count).whole(whole);
    }

    /** See {@link FrameHandler#onMids}. */
    public FrameWriter mids(long round, long table, long[] sums, int count, boolean whole) {
        record(RecordType.MIDS);
        out.fixed(round, 8);
        out.fixed(table, 8);
        return numbers(sums, count).whole(whole);
    }

    /** See {@link FrameHandler#onLeaves}. */
    public FrameWriter leaves(long round, long table, int mid, long[] sums, int count) {
        record(RecordType.LEAVES);
        out.fixed(round, 8);
        out.fixed(table, 8);
        out.varint(mid);
        return numbers(sums, count).close();
    }

    /** See {@link FrameHandler#onDiff}. */
    public FrameWriter diff(long round, long table, int mid, long[] bits, int count) {
        record(RecordType.DIFF);
        out.fixed(round, 8);
        out.fixed(table, 8);
        out.varint(mid);
        return numbers(bits, count).close();
    }

    /** See {@link FrameHandler#onPull}. */
    public FrameWriter pull(long request, long table, int fromLeaf, int toLeaf) {
        record(RecordType.PULL);
        out.fixed(request, 8);
        out.fixed(table, 8);
        out.varint(fromLeaf);
        out.varint(toLeaf);
        return close();
    }

    /** See {@link FrameHandler#onPiece}. */
    public FrameWriter piece(long request, int part, boolean last) {
        record(RecordType.PIECE);
        out.fixed(request, 8);
        out.varint(part);
        out.u8(last ? 1 : 0);
        return close();
    }

    /** See {@link FrameHandler#onShared}. */
    public FrameWriter shared(byte[] message) {
        record(RecordType.SHARED);
        for (byte next : message) {
            out.u8(next);
        }
        return close();
    }

    private FrameWriter numbers(long[] numbers, int count) {
        out.varint(count);
        for (int i = 0; i < count; i++) {
            out.fixed(numbers[i], 8);
        }
        return this;
    }

    private FrameWriter whole(boolean whole) {
        out.u8(whole ? 1 : 0);
        return close();
    }

    private void record(int type) {
        out.u8(type);
        out.fixed(0, 3);
        body = out.size();
    }

    private FrameWriter close() {
        out.patch3(body - 3, out.size() - body);
        return this;
    }
}
