package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.netty.buffer.ByteBuf;

/**
 * The decompression of one connection's fields. Every block must pass through here in its order, wanted or not, since each may change
 * the table that those after it refer to.
 *
 * <p>Threading: the connection's worker. Limits: the table holds 4 KiB, HPACK's default; what one block becomes is bounded by
 * {@code maxListBytes}, counted as RFC 9113 section 6.5.2 does, beyond which it is a flood. A block changes the size of the table twice
 * at most, the smallest and the last (RFC 7541 section 4.2).
 *
 * <p>Spec: RFC 7541 section 6.
 */
final class FieldDecoder {

    private static final int MOST_TABLE_SIZES = 2;
    private static final int INDEXED = 0x80;
    private static final int INSERTED = 0x40;
    private static final int NEVER_INDEXED = 0x10;
    private static final int TABLE_SIZE_MASK = 0xe0;
    private static final int TABLE_SIZE = 0x20;

    private final HpackTable table = new HpackTable();
    private final LastCredentials credentials = new LastCredentials();
    private final int maxListBytes;

    FieldDecoder(int maxListBytes) {
        this.maxListBytes = maxListBytes;
    }

    void decode(ByteBuf compressed, FieldReceiver receiver) throws Http2Error {
        HpackInput in = HpackInput.of(compressed);
        try {
            readTableSizes(in);
            long listBytes = 0;
            while (in.hasMore()) {
                DecodedHeader line = readField(in);
                listBytes += line.listedBytes();
                if (listBytes > maxListBytes) {
                    throw new Http2Error(Flood.FIELDS);
                }
                receiver.field(line);
            }
        } finally {
            in.release();
        }
    }

    /** The memory of the table and of the last credentials. */
    long heldBytes() {
        return table.heldBytes() + credentials.heldBytes();
    }

    private void readTableSizes(HpackInput in) throws Http2Error {
        for (int sizes = 0; in.hasMore() && (in.peek() & TABLE_SIZE_MASK) == TABLE_SIZE; sizes++) {
            if (sizes == MOST_TABLE_SIZES) {
                throw new Http2Error(ErrorCode.COMPRESSION_ERROR, "too many sizes of the table in one block");
            }
            table.resize(in.integer(5));
        }
    }

    private DecodedHeader readField(HpackInput in) throws Http2Error {
        int first = in.peek();
        if ((first & INDEXED) != 0) {
            return table.get(in.integer(7));
        }
        if ((first & TABLE_SIZE_MASK) == TABLE_SIZE) {
            throw new Http2Error(ErrorCode.COMPRESSION_ERROR, "HPACK table size after a header");
        }
        boolean inserted = (first & INSERTED) != 0;
        int nameIndex = in.integer(inserted ? 6 : 4);
        DecodedHeader line = nameIndex == 0
                ? in.literal()
                : inserted ? in.literal(table.get(nameIndex)) : in.literal(table.get(nameIndex), credentials);
        if (inserted) {
            table.insert(line);
        } else if ((first & NEVER_INDEXED) != 0) {
            line.markNeverIndexed();
        }
        return line;
    }
}
