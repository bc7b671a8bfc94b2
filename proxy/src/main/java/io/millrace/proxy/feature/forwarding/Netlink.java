package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.net.loop.SystemCall;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A netfilter netlink socket. The kernel handles a request during the write, and continues a dump during each read, so
 * the replies are complete when a read finds nothing.
 *
 * <p>Threading: any thread but a worker. The socket opens on first use.
 */
@NullMarked
class Netlink implements AutoCloseable {
    static final int ENOENT = 2;
    static final int ENOMEM = 12;
    static final int EBUSY = 16;
    static final int EEXIST = 17;
    static final int ENFILE = 23;

    private static final int AF_NETLINK = 16;
    private static final int RAW_NONBLOCKING_CLOEXEC = 3 | 0x800 | 0x80000;
    private static final int NETFILTER = 12;
    private static final int ERROR = 2;
    private static final int DONE = 3;
    private static final int HEADER = 16;

    /** The replies to this many messages fit into the default receive buffer. */
    private static final int MESSAGES_PER_WRITE = 48;

    /** An error that the kernel returned. */
    static final class KernelException extends IOException {
        private static final long serialVersionUID = 1L;

        final int errno;

        KernelException(int errno) {
            super(
                    switch (errno) {
                        case 1 -> "the process lacks CAP_NET_ADMIN";
                        case ENOENT -> "the nftables table or one of its entries is missing";
                        case ENOMEM ->
                            "the conntrack table or the memory is full; raise net.netfilter.nf_conntrack_max";
                        case ENFILE -> "an nftables set is full";
                        default -> "netlink error " + errno;
                    });
            this.errno = errno;
        }
    }

    private final NetlinkRequest request = new NetlinkRequest();
    private final ByteBuffer in = ByteBuffer.allocateDirect(64 * 1024).order(ByteOrder.nativeOrder());
    private @Nullable FileDescriptor socket;

    /** Sends a request, and reads replies for as long as {@code reader} returns true. */
    synchronized void call(Consumer<NetlinkRequest> writer, Predicate<Attributes> reader) throws IOException {
        writer.accept(request.clear());
        exchange(0, reader);
    }

    /** Sends one message for each item. Returns the items that failed with the {@code expected} error. */
    synchronized <T> List<T> each(
            List<T> items, BiConsumer<NetlinkRequest, T> writer, int expected, Consumer<Attributes> reader)
            throws IOException {
        List<T> failed = new ArrayList<>();
        for (List<T> chunk : chunks(items, MESSAGES_PER_WRITE)) {
            request.clear();
            chunk.forEach(item -> writer.accept(request, item));
            exchange(expected, reply -> {
                        reader.accept(reply);
                        return true;
                    })
                    .stream()
                    .forEach(index -> failed.add(chunk.get(index)));
        }
        return failed;
    }

    static <T> List<List<T>> chunks(List<T> items, int size) {
        List<List<T>> chunks = new ArrayList<>();
        for (int from = 0; from < items.size(); from += size) {
            chunks.add(items.subList(from, Math.min(items.size(), from + size)));
        }
        return chunks;
    }

    private BitSet exchange(int expected, Predicate<Attributes> reader) throws IOException {
        FileDescriptor open = open();
        BitSet failed = new BitSet();
        boolean complete = false;
        try {
            ByteBuffer out = request.finish();
            open.write(out, 0, out.position());
            for (int end = open.read(in, 0, in.capacity()); end > 0; end = open.read(in, 0, in.capacity())) {
                for (int at = 0; at < end; at += (in.getInt(at) + 3) & ~3) {
                    int type = in.getChar(at + 4);
                    if (type == ERROR || type == DONE) {
                        int errno = -in.getInt(at + HEADER);
                        if (errno > 0 && errno != expected) {
                            throw new KernelException(errno);
                        }
                        failed.set(in.getInt(at + 8), errno > 0);
                    } else if (!reader.test(new Attributes(in, at + HEADER + 4, at + in.getInt(at)))) {
                        return failed;
                    }
                }
            }
            complete = true;
            return failed;
        } finally {
            if (!complete) {
                // The only way to end a dump and discard unread replies.
                close();
            }
        }
    }

    private FileDescriptor open() throws IOException {
        if (socket == null) {
            long number = Epoll.isAvailable() && SystemCall.awaitReady()
                    ? SystemCall.SOCKET.make(AF_NETLINK, RAW_NONBLOCKING_CLOEXEC, NETFILTER, 0)
                    : -1;
            if (number < 0) {
                throw new IOException(
                        "cannot open a netlink socket (expected: Linux on x86-64 or AArch64, the native libraries, and a free file descriptor)");
            }
            socket = new FileDescriptor((int) number);
        }
        return socket;
    }

    @Override
    public synchronized void close() throws IOException {
        FileDescriptor open = socket;
        socket = null;
        if (open != null) {
            open.close();
        }
    }
}
