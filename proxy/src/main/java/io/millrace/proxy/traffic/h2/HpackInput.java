package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.FieldName;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the integers and literals of one HPACK block, or of a QPACK field section.
 *
 * <p>Threading: each thread has one for all its connections, since a block is decoded within one call. So an idle
 * connection holds no buffer. Spec: RFC 7541 section 5.
 */
@NullMarked
public final class HpackInput {

    private static final ThreadLocal<HpackInput> OF_THREAD = ThreadLocal.withInitial(HpackInput::new);

    private static final int STRING_PREFIX_BITS = 7;
    private static final int MORE = 0x80;
    private static final int LAST_SHIFT = 56;

    private final Text block = new Text();
    private final Text text = new Text();
    private final DecodedHeader literal = new DecodedHeader();
    private int position;
    private int end;

    private HpackInput() {}

    /** Consumes {@code compressed}. Ownership: the result is the caller's until {@link #release}. */
    public static HpackInput of(ByteBuf compressed) {
        HpackInput input = OF_THREAD.get();
        input.position = 0;
        input.end = compressed.readableBytes();
        compressed.readBytes(input.block.room(input.end + Huffman.INPUT_SLACK_BYTES), 0, input.end);
        return input;
    }

    /** Frees what an unusually large block has allocated. */
    public void release() {
        block.clear();
        text.clear();
        literal.view(text.bytes(), 0, 0, 0, 0);
    }

    public boolean hasMore() {
        return position < end;
    }

    /** How many bytes of the block were consumed. */
    public int position() {
        return position;
    }

    /** Consumes bytes that the block is known to have. */
    public void skip(int bytes) {
        position += bytes;
    }

    /** The next byte, without consuming it. */
    public int peek() throws Http2Error {
        if (position == end) {
            throw truncated();
        }
        return block.bytes()[position] & 0xff;
    }

    private int next() throws Http2Error {
        int octet = peek();
        position++;
        return octet;
    }

    public int integer(int prefixBits) throws Http2Error {
        int full = (1 << prefixBits) - 1;
        long value = next() & full;
        boolean more = value == full;
        for (int shift = 0; more; shift += 7) {
            int octet = next();
            value += (long) (octet & ~MORE) << shift;
            more = (octet & MORE) != 0;
            if (value > Integer.MAX_VALUE || (more && shift == LAST_SHIFT)) {
                throw new Http2Error(ErrorCode.COMPRESSION_ERROR, "HPACK integer is too large");
            }
        }
        return (int) value;
    }

    /** Reads a name and a value. Ownership: valid until the next literal. */
    DecodedHeader literal() throws Http2Error {
        return literal(STRING_PREFIX_BITS);
    }

    /** As {@link #literal()}, for a name whose length has a prefix of so many bits. */
    public DecodedHeader literal(int namePrefixBits) throws Http2Error {
        text.restart();
        string(namePrefixBits);
        return value(0);
    }

    /** Reads a value for the name of {@code entry}. Ownership: valid until the next literal. */
    public DecodedHeader literal(DecodedHeader entry) throws Http2Error {
        text.restart();
        text.add(entry.bytes(), entry.start(), entry.nameLength());
        return value(entry.traits());
    }

    /** As {@link #literal(DecodedHeader)}, but credentials that equal the connection's last ones are not decoded again. */
    DecodedHeader literal(DecodedHeader entry, LastCredentials last) throws Http2Error {
        if (entry.kind() != FieldName.AUTHORIZATION) {
            return literal(entry);
        }
        int start = position;
        position += last.recall(block.bytes(), start, end, literal);
        if (position == start) {
            last.remember(literal(entry), block.bytes(), start, position);
        }
        return literal;
    }

    private DecodedHeader value(int sameNameTraits) throws Http2Error {
        int nameLength = text.length();
        text.add(':').add(' ');
        string(STRING_PREFIX_BITS);
        text.add('\r').add('\n');
        literal.inspect(
                text.bytes(), nameLength, text.length() - nameLength - DecodedHeader.SYNTAX_BYTES, sameNameTraits);
        return literal;
    }

    private void string(int prefixBits) throws Http2Error {
        boolean huffman = (peek() & (1 << prefixBits)) != 0;
        int length = integer(prefixBits);
        if (length > end - position) {
            throw truncated();
        }
        if (huffman) {
            byte[] out = text.room(Huffman.bound(length));
            int textEnd = Huffman.decode(block.bytes(), position, position + length, out, text.length());
            if (textEnd == Huffman.INVALID) {
                throw new Http2Error(ErrorCode.COMPRESSION_ERROR, "invalid Huffman code in a header");
            }
            text.extendTo(textEnd);
        } else {
            text.add(block.bytes(), position, length);
        }
        position += length;
    }

    private static Http2Error truncated() {
        return new Http2Error(ErrorCode.COMPRESSION_ERROR, "truncated header block");
    }
}
