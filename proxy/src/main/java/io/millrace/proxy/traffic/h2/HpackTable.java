package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * The static table of HPACK and one connection's dynamic table. Entries are stored as lines with their traits, so a
 * reference needs no validation.
 *
 * <p>Threading: the connection's worker. Limits: 4 KiB as HPACK counts, which takes at most 8 KiB of heap. Nothing is
 * allocated before the first insertion. Spec: RFC 7541 sections 2.3 and 4.
 */
@NullMarked
final class HpackTable {

    /*
     * Lines are appended to `lines`, oldest first. When the array is full, the live ones move to its start. It is kept
     * half as large again as they are, so a byte is moved about twice at most. `entries` is a ring that describes them.
     */

    private static final int START = 0;
    private static final int NAME_LENGTH = 1;
    private static final int VALUE_LENGTH = 2;
    private static final int TRAITS = 3;
    private static final int INTS_PER_ENTRY = 4;
    private static final int FIRST_ENTRIES = 8;

    private static final byte[] NO_LINES = {};
    private static final int[] NO_ENTRIES = {};
    private static final DecodedHeader[] STATIC = StaticNames.table();

    private final DecodedHeader found = new DecodedHeader();
    private byte[] lines = NO_LINES;
    private int linesEnd;
    private int[] entries = NO_ENTRIES;
    private int oldestAt;
    private int count;
    private int listedBytes;
    private int capacityBytes = FrameType.DEFAULT_TABLE_BYTES;

    /** The entry at an HPACK index. Ownership: valid until the next call of any method. */
    DecodedHeader get(int index) throws Http2Error {
        if (index < 1 || index > STATIC.length + count) {
            throw new Http2Error(ErrorCode.COMPRESSION_ERROR, "HPACK index " + index + " is not in the table");
        }
        if (index <= STATIC.length) {
            return STATIC[index - 1];
        }
        int at = entryAt(count - (index - STATIC.length));
        found.view(
                lines,
                entries[at + START],
                entries[at + NAME_LENGTH],
                entries[at + VALUE_LENGTH],
                entries[at + TRAITS]);
        return found;
    }

    /** Copies a line that lies outside the table. One that is larger than the table empties it. */
    void insert(DecodedHeader line) {
        evictTo(capacityBytes - line.listedBytes());
        if (line.listedBytes() > capacityBytes) {
            return;
        }
        if (line.length() > lines.length - linesEnd) {
            compact(line.length());
        }
        if (count * INTS_PER_ENTRY == entries.length) {
            growEntries();
        }
        int at = entryAt(count++);
        entries[at + START] = linesEnd;
        entries[at + NAME_LENGTH] = line.nameLength();
        entries[at + VALUE_LENGTH] = line.valueLength();
        entries[at + TRAITS] = line.traits();
        System.arraycopy(line.bytes(), line.start(), lines, linesEnd, line.length());
        linesEnd += line.length();
        listedBytes += line.listedBytes();
    }

    void resize(int bytes) throws Http2Error {
        if (bytes > FrameType.DEFAULT_TABLE_BYTES) {
            throw new Http2Error(ErrorCode.COMPRESSION_ERROR, "HPACK table size " + bytes + " is above the limit");
        }
        capacityBytes = bytes;
        evictTo(bytes);
    }

    int heldBytes() {
        return lines.length + entries.length * Integer.BYTES;
    }

    /** The offset in {@code entries} of the entry with {@code older} ones before it. */
    private int entryAt(int older) {
        return (oldestAt + older * INTS_PER_ENTRY) & (entries.length - 1);
    }

    private void evictTo(int bytes) {
        while (count > 0 && listedBytes > bytes) {
            listedBytes -= DecodedHeader.listedBytes(entries[oldestAt + NAME_LENGTH], entries[oldestAt + VALUE_LENGTH]);
            oldestAt = entryAt(1);
            count--;
        }
    }

    private void compact(int moreBytes) {
        int from = count == 0 ? linesEnd : entries[oldestAt + START];
        linesEnd -= from;
        int wanted = (linesEnd + moreBytes) * 3 / 2;
        int largest = FrameType.DEFAULT_TABLE_BYTES * 3 / 2;
        byte[] target = wanted > lines.length ? new byte[Math.min(largest, Math.max(wanted, 2 * lines.length))] : lines;
        System.arraycopy(lines, from, target, 0, linesEnd);
        lines = target;
        for (int older = 0; older < count; older++) {
            entries[entryAt(older) + START] -= from;
        }
    }

    /** Doubles the full ring. The entries that had wrapped around continue after the old end. */
    private void growEntries() {
        int oldLength = entries.length;
        entries = Arrays.copyOf(entries, Math.max(FIRST_ENTRIES * INTS_PER_ENTRY, 2 * oldLength));
        System.arraycopy(entries, 0, entries, oldLength, oldestAt);
    }
}
