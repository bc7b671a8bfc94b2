package io.millrace.proxy.net.socket;

import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A TCP connection that no event loop watches, on its way to another process. Its holder owns the file descriptor.
 *
 * <p>Half-closes need no field: the kernel repeats the end of the input to the next reader, and a second shutdown does nothing.
 *
 * @param unsent written, but not yet taken by the kernel
 * @param unread taken from the kernel, but not yet passed to the socket's handler
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
public record DetachedSocket(int descriptor, InetSocketAddress remote, byte[] unsent, byte[] unread) {

    /** Adds the bytes of a layer above the socket, which was later to write and earlier to read. Either may be null. */
    public DetachedSocket below(@Nullable ByteBuf laterUnsent, @Nullable ByteBuf earlierUnread) {
        return new DetachedSocket(
                descriptor, remote, join(unsent, copy(laterUnsent)), join(copy(earlierUnread), unread));
    }

    public int heldBytes() {
        return unsent.length + unread.length;
    }

    private static byte[] copy(@Nullable ByteBuf buffer) {
        byte[] bytes = new byte[buffer == null ? 0 : buffer.readableBytes()];
        if (buffer != null) {
            buffer.getBytes(buffer.readerIndex(), bytes);
        }
        return bytes;
    }

    private static byte[] join(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length)
                .put(first)
                .put(second)
                .array();
    }
}
