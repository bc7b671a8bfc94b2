package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.traffic.h2.FieldReceiver;
import io.millrace.proxy.traffic.h2.HpackInput;
import io.millrace.proxy.traffic.h2.Http2Error;
import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3Exception;
import org.jspecify.annotations.NullMarked;

/** Decodes one connection's field sections, without a dynamic table. Threading: its worker. Spec: RFC 9204 section 4.5. */
@NullMarked
final class QpackDecoder {
    private static final int NEGATIVE_BASE = 0x80;

    private final RecentLiterals recent = new RecentLiterals();
    private final long maxListBytes;

    QpackDecoder(long maxListBytes) {
        this.maxListBytes = maxListBytes;
    }

    int heldBytes() {
        return recent.heldBytes();
    }

    /** After an error, the receiver may have some of the headers. */
    void decode(byte[] section, FieldReceiver receiver) throws Http3Exception {
        HpackInput in = HpackInput.of(Unpooled.wrappedBuffer(section));
        try {
            if (in.integer(8) != 0 || (in.peek() & NEGATIVE_BASE) != 0) {
                throw undecodable("the section needs a dynamic table");
            }
            in.integer(7);
            long listBytes = 0;
            for (int position = 0; in.hasMore(); position++) {
                DecodedHeader line = nextLine(in, section, position);
                listBytes += line.listedBytes();
                if (listBytes > maxListBytes) {
                    throw new Http3Exception(Http3ErrorCode.H3_EXCESSIVE_LOAD, "the headers are too large");
                }
                receiver.field(line);
            }
        } catch (Http2Error e) {
            throw new Http3Exception(Http3ErrorCode.QPACK_DECOMPRESSION_FAILED, "invalid integer or literal", e);
        } finally {
            in.release();
        }
    }

    private DecodedHeader nextLine(HpackInput in, byte[] section, int position) throws Http2Error, Http3Exception {
        int from = in.position();
        DecodedHeader line = recent.find(position, section, from);
        if (line == null) {
            line = readLine(in);
            recent.add(position, line, section, from, in.position());
        } else {
            in.skip(line.start());
        }
        return line;
    }

    private static DecodedHeader readLine(HpackInput in) throws Http2Error, Http3Exception {
        return switch (in.peek() >>> 4) {
            case 0b1100, 0b1101, 0b1110, 0b1111 -> entry(in.integer(6));
            case 0b0101 -> in.literal(entry(in.integer(4)));
            case 0b0111 -> neverIndexed(in.literal(entry(in.integer(4))));
            case 0b0010 -> in.literal(3);
            case 0b0011 -> neverIndexed(in.literal(3));
            default -> throw undecodable("a header refers to a dynamic table");
        };
    }

    private static DecodedHeader entry(int index) throws Http3Exception {
        if (index >= QpackTable.SIZE) {
            throw undecodable("index " + index + " is not in the static table");
        }
        return QpackTable.get(index);
    }

    private static DecodedHeader neverIndexed(DecodedHeader line) {
        line.markNeverIndexed();
        return line;
    }

    private static Http3Exception undecodable(String why) {
        return new Http3Exception(Http3ErrorCode.QPACK_DECOMPRESSION_FAILED, why);
    }
}
