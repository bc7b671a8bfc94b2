package io.millrace.proxy.net.quic;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the unprotected fields of a datagram's first packet, without moving its reader index. It throws nothing, so
 * garbage is cheap. Spec: RFC 9000 section 17.
 */
@NullMarked
final class PacketHeader {
    /** The length of this node's connection IDs. */
    static final int ID_BYTES = 20;

    static final int NONE = -1;

    /** A client pads the datagrams that can open a connection to this size, which limits amplification. */
    private static final int MIN_INITIAL_BYTES = 1200;

    private static final int VERSION = 1;
    private static final int LONG_FORM = 0x80;
    private static final int FIXED_BIT = 0x40;
    private static final int TYPE_BITS = 0x30;
    private static final int ID_LENGTH_OFFSET = 5;

    private PacketHeader() {}

    /** The index of the destination connection ID, or {@link #NONE} unless it can be one of {@link #ID_BYTES}. */
    static int idIndex(ByteBuf datagram) {
        int start = datagram.readerIndex();
        if (datagram.readableBytes() <= ID_LENGTH_OFFSET + 1 + ID_BYTES) {
            return NONE;
        }
        if ((datagram.getByte(start) & LONG_FORM) == 0) {
            return start + 1;
        }
        return datagram.getByte(start + ID_LENGTH_OFFSET) == ID_BYTES ? start + ID_LENGTH_OFFSET + 1 : NONE;
    }

    /** Whether it may open a connection in another version, where the type bits mean something else. */
    static boolean needsVersionNegotiation(ByteBuf datagram) {
        int start = datagram.readerIndex();
        return datagram.readableBytes() >= MIN_INITIAL_BYTES
                && (datagram.getByte(start) & LONG_FORM) != 0
                && datagram.getInt(start + 1) != 0
                && datagram.getInt(start + 1) != VERSION;
    }

    /** Writes the reply to such a datagram, which is less than half as long. Spec: RFC 8999 section 6. */
    static void writeVersionNegotiation(ByteBuf datagram, ByteBuf reply) {
        int destination = datagram.readerIndex() + ID_LENGTH_OFFSET;
        int source = destination + 1 + datagram.getUnsignedByte(destination);
        reply.writeByte(LONG_FORM | FIXED_BIT)
                .writeInt(0)
                .writeBytes(datagram, source, 1 + datagram.getUnsignedByte(source))
                .writeBytes(datagram, destination, source - destination)
                .writeInt(VERSION);
    }

    /** The source connection ID, in hexadecimal, of a datagram that has a {@link #tokenLengthIndex}. */
    static String sourceId(ByteBuf initial) {
        int destination = initial.readerIndex() + ID_LENGTH_OFFSET;
        int source = destination + 1 + initial.getUnsignedByte(destination);
        return ByteBufUtil.hexDump(initial, source + 1, initial.getUnsignedByte(source));
    }

    static boolean isInitial(ByteBuf datagram) {
        return datagram.isReadable()
                && (datagram.getByte(datagram.readerIndex()) & (LONG_FORM | TYPE_BITS)) == LONG_FORM;
    }

    /** The index of an Initial packet's token length, or {@link #NONE} if the datagram cannot open a connection. */
    static int tokenLengthIndex(ByteBuf datagram) {
        if (!isInitial(datagram)
                || datagram.readableBytes() < MIN_INITIAL_BYTES
                || datagram.getInt(datagram.readerIndex() + 1) == 0) {
            return NONE;
        }
        int index = datagram.readerIndex() + ID_LENGTH_OFFSET;
        for (int id = 0; id < 2; id++) {
            int length = datagram.getUnsignedByte(index);
            if (length > ID_BYTES) {
                return NONE;
            }
            index += 1 + length;
        }
        int lengthBytes = 1 << (datagram.getUnsignedByte(index) >>> 6);
        long length = datagram.getByte(index) & 0x3f;
        for (int i = 1; i < lengthBytes; i++) {
            length = (length << 8) | datagram.getUnsignedByte(index + i);
        }
        return length < datagram.writerIndex() - index - lengthBytes ? index : NONE;
    }
}
