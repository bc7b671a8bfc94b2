package io.millrace.proxy.net.transfer;

import io.millrace.proxy.net.loop.NanoClock;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A Unix socket that carries {@link TransferMessage}s.
 *
 * <p>A message is three 32-bit lengths (kind, body, descriptors), the kind in UTF-8, the body, and then one byte for each
 * descriptor, which carries it (SCM_RIGHTS).
 *
 * <p>Threading: one thread at a time sends or receives; any thread may close.
 */
@NullMarked
public final class TransferChannel implements TransferSink, Closeable {

    private static final int MAX_KIND_BYTES = 1024;
    private static final int HEADER_BYTES = 3 * Integer.BYTES;
    private static final int BACKLOG_BYTES = 16 * 1024;
    private static final int SOL_SOCKET = 1;
    private static final int SO_PEERCRED = 17;
    private static final String UNSUPPORTED =
            "an upgrade needs Linux, Netty's native library and the Java options of bin/millrace";

    /** The process at the other end, as the kernel reports it. */
    public record PeerProcess(long pid, long uid) {}

    private final SocketChannel channel;
    private final Selector selector;
    private final SelectionKey key;
    private final Socket calls;
    private volatile long timeoutNanos = TimeUnit.SECONDS.toNanos(5);

    /** Takes over a connected socket, and closes it if that fails. */
    public TransferChannel(SocketChannel channel) throws IOException {
        this.channel = channel;
        try {
            int descriptor = Epoll.isAvailable() ? NioDescriptors.of(channel) : NioDescriptors.UNKNOWN;
            if (descriptor == NioDescriptors.UNKNOWN) {
                throw new IOException(UNSUPPORTED);
            }
            calls = new Socket(descriptor);
            channel.configureBlocking(false);
            selector = Selector.open();
            key = channel.register(selector, 0);
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    public static TransferChannel connect(Path socket) throws IOException {
        // This loads the native library, which on a busy machine can outlast the node's wait for the first message.
        if (!Epoll.isAvailable()) {
            throw new IOException(UNSUPPORTED);
        }
        return new TransferChannel(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
    }

    public PeerProcess peer() throws IOException {
        ByteBuffer credentials = ByteBuffer.allocateDirect(3 * Integer.BYTES).order(ByteOrder.nativeOrder());
        try {
            calls.getRawOpt(SOL_SOCKET, SO_PEERCRED, credentials);
        } catch (ChannelException e) {
            throw new IOException(e);
        }
        return new PeerProcess(credentials.getInt(0), Integer.toUnsignedLong(credentials.getInt(Integer.BYTES)));
    }

    /** Sets how long one message may take to be sent or to arrive; five seconds at first. */
    public void timeout(Duration timeout) {
        timeoutNanos = timeout.toNanos();
    }

    /** Makes {@link #send} wait once some forty descriptors are on their way, since a moving connection stalls until it is read. */
    public void limitBacklog() throws IOException {
        channel.setOption(StandardSocketOptions.SO_SNDBUF, BACKLOG_BYTES);
    }

    @Override
    public void send(TransferMessage message) throws IOException {
        long deadlineNanos = NanoClock.now() + timeoutNanos;
        byte[] kind = message.kind().name().getBytes(StandardCharsets.UTF_8);
        byte[] body = message.bytes();
        List<Integer> descriptors = message.descriptors();
        checkLengths(kind.length, body.length, descriptors.size());
        ByteBuffer frame = ByteBuffer.allocate(HEADER_BYTES + kind.length + body.length);
        frame.putInt(kind.length).putInt(body.length).putInt(descriptors.size());
        frame.put(kind).put(body).flip();
        try {
            write(frame, descriptors, deadlineNanos);
        } catch (IOException e) {
            // The receiver would take the next message, and its descriptors, for the rest of this one.
            channel.shutdownOutput();
            throw e;
        }
    }

    private void write(ByteBuffer frame, List<Integer> descriptors, long deadlineNanos) throws IOException {
        while (frame.hasRemaining()) {
            if (channel.write(frame) == 0) {
                await(SelectionKey.OP_WRITE, deadlineNanos);
            }
        }
        for (int descriptor : descriptors) {
            while (calls.sendFd(descriptor) <= 0) {
                await(SelectionKey.OP_WRITE, deadlineNanos);
            }
        }
    }

    /** Whether a message begins, or the other process closes, within {@code wait}. */
    public boolean hasInput(Duration wait) throws IOException {
        return select(SelectionKey.OP_READ, wait.toMillis());
    }

    /** Throws {@link EOFException} when the other process has closed, and {@link SocketTimeoutException} after the timeout. */
    public TransferMessage receive() throws IOException {
        long deadlineNanos = NanoClock.now() + timeoutNanos;
        ByteBuffer header = read(HEADER_BYTES, deadlineNanos);
        int kindBytes = header.getInt();
        int bodyBytes = header.getInt();
        int count = header.getInt();
        checkLengths(kindBytes, bodyBytes, count);
        String kind = new String(read(kindBytes, deadlineNanos).array(), StandardCharsets.UTF_8);
        byte[] body = read(bodyBytes, deadlineNanos).array();
        List<Integer> descriptors = new ArrayList<>();
        try {
            while (descriptors.size() < count) {
                // Netty returns 0 while nothing has arrived, and -1 at the end of the stream.
                int received = calls.recvFd();
                if (received > 0) {
                    descriptors.add(received);
                } else if (received == 0) {
                    await(SelectionKey.OP_READ, deadlineNanos);
                } else {
                    throw new EOFException("the connection was closed");
                }
            }
        } catch (IOException e) {
            descriptors.forEach(TransferMessage::close);
            throw e;
        }
        return new TransferMessage(new TransferMessage.Kind(kind), body, descriptors);
    }

    private static void checkLengths(int kindBytes, int bodyBytes, int descriptors) throws IOException {
        if (Integer.compareUnsigned(kindBytes, MAX_KIND_BYTES) > 0
                || Integer.compareUnsigned(bodyBytes, TransferMessage.MAX_BODY_BYTES) > 0
                || Integer.compareUnsigned(descriptors, TransferMessage.MAX_DESCRIPTORS) > 0) {
            throw new IOException("a message of the upgrade protocol is too large");
        }
    }

    /** Reads no further than {@code bytes}: a plain read of a byte that carries a descriptor would lose the descriptor. */
    private ByteBuffer read(int bytes, long deadlineNanos) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(bytes);
        while (buffer.hasRemaining()) {
            int count = channel.read(buffer);
            if (count < 0) {
                throw new EOFException("the connection was closed");
            } else if (count == 0) {
                await(SelectionKey.OP_READ, deadlineNanos);
            }
        }
        return buffer.flip();
    }

    private void await(int operation, long deadlineNanos) throws IOException {
        long leftNanos = deadlineNanos - NanoClock.now();
        if (leftNanos <= 0 || Thread.currentThread().isInterrupted()) {
            throw new SocketTimeoutException("no response in time");
        }
        select(operation, TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
    }

    private boolean select(int operation, long millis) throws IOException {
        int ready;
        try {
            key.interestOps(operation);
            ready = millis == 0 ? selector.selectNow(_ -> {}) : selector.select(_ -> {}, millis);
        } catch (ClosedSelectorException | CancelledKeyException closed) {
            throw new ClosedChannelException();
        }
        if (!selector.isOpen()) {
            throw new ClosedChannelException();
        }
        return ready > 0;
    }

    @Override
    public void close() {
        try (channel) {
            selector.close();
        } catch (IOException ignored) {
            // Both descriptors are gone whatever close reports.
        }
    }
}
