package io.millrace.proxy.feature.forwarding;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/** Builds the netfilter netlink messages of one write. Headers are in host byte order, values in network byte order. */
@NullMarked
final class NetlinkRequest {
    static final int DUMP = 0x300;
    static final int EXCLUSIVE = 0x200;
    static final int CREATE = 0x400;

    private static final int REQUEST = 1;
    private static final int NESTED = 0x8000;

    /** Below the default send buffer, which a process in a user namespace cannot raise. */
    private final ByteBuffer out = ByteBuffer.allocateDirect(192 * 1024).order(ByteOrder.nativeOrder());

    private final int[] open = new int[8];
    private int depth;
    private int start;
    private int count;

    NetlinkRequest clear() {
        out.clear();
        depth = 0;
        count = 0;
        return this;
    }

    /** Begins a message about a service. Messages are numbered from 0. */
    NetlinkRequest message(int type, int flags, Service service) {
        return message(type, flags, service.ipv4() ? 2 : 10, 0);
    }

    NetlinkRequest message(int type, int flags, int family, int resource) {
        endMessage();
        start = out.position();
        out.putInt(0)
                .putShort((short) type)
                .putShort((short) (flags | REQUEST))
                .putInt(count++)
                .putInt(0);
        out.put((byte) family).put((byte) 0).put((byte) 0).put((byte) resource);
        return this;
    }

    /** Begins a nested attribute, which can hold less than 64 KiB. */
    NetlinkRequest nest(int type) {
        open[depth++] = out.position();
        out.putShort((short) 0).putShort((short) (type | NESTED));
        return this;
    }

    NetlinkRequest end() {
        int at = open[--depth];
        out.putShort(at, (short) (out.position() - at));
        return this;
    }

    NetlinkRequest bytes(int type, byte[] value) {
        out.putShort((short) (4 + value.length)).putShort((short) type).put(value);
        while (out.position() % 4 != 0) {
            out.put((byte) 0);
        }
        return this;
    }

    NetlinkRequest number(int type, int size, long value) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) (value >>> (8 * (size - 1 - i)));
        }
        return bytes(type, bytes);
    }

    NetlinkRequest text(int type, String value) {
        return bytes(type, (value + '\0').getBytes(StandardCharsets.US_ASCII));
    }

    /** The messages, which end at the buffer's position. */
    ByteBuffer finish() {
        endMessage();
        return out;
    }

    private void endMessage() {
        if (count > 0) {
            out.putInt(start, out.position() - start);
        }
    }
}
