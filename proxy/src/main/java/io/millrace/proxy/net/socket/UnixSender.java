package io.millrace.proxy.net.socket;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.proxy.net.loop.SystemCall;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.Closeable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.NullMarked;

/**
 * A blocking connection to a Unix datagram or stream socket, whichever is at the path.
 *
 * <p>Threading: one thread sends, never a worker; any thread may close. Time: a call waits for a second at most, except
 * for a send on a stream. Why: the JDK has no Unix datagram sockets, so this uses Netty's epoll library whatever the
 * transport is. It blocks because the kernel may queue as few as 10 datagrams.
 */
@NullMarked
public final class UnixSender implements Closeable {
    private static final int AF_UNIX = 1;
    private static final int SOCK_STREAM = 1;
    private static final int SOCK_DGRAM = 2;
    private static final int SOCK_CLOEXEC = 0x80000;
    private static final int SOL_SOCKET = 1;
    private static final int SO_SNDTIMEO = 21;
    private static final long TIMEOUT_SECONDS = 1;

    private final Socket socket;
    private final boolean stream;
    private volatile boolean closed;

    private UnixSender(String path, boolean stream) throws IOException {
        long descriptor = SystemCall.SOCKET.make(AF_UNIX, (stream ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0, 0);
        if (descriptor < 0) {
            throw new IOException("cannot open a Unix socket");
        }
        this.socket = new Socket((int) descriptor);
        this.stream = stream;
        try {
            ByteBuffer timeval = ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.nativeOrder());
            socket.setRawOpt(SOL_SOCKET, SO_SNDTIMEO, timeval.putLong(0, TIMEOUT_SECONDS));
            socket.connect(new DomainSocketAddress(path));
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    public static UnixSender connect(String path) throws IOException {
        if (!Epoll.isAvailable() || !SystemCall.awaitReady()) {
            throw new IOException("a Unix socket needs Linux and Netty's native library; use syslog+udp://127.0.0.1");
        }
        try {
            return new UnixSender(path, false);
        } catch (FileNotFoundException missing) {
            throw new NoSuchFileException(path);
        } catch (IOException e) {
            if (Errno.of(e) != Errno.EPROTOTYPE) {
                throw e;
            }
            return new UnixSender(path, true);
        }
    }

    public boolean isStream() {
        return stream;
    }

    /** Sends the first bytes of a direct buffer. The lock keeps a close from freeing the file descriptor meanwhile. */
    public synchronized void send(ByteBuffer message, int length) throws IOException {
        for (int sent = 0; sent < length; ) {
            if (closed) {
                throw new ClosedChannelException();
            }
            sent += socket.send(message, sent, length);
            // A stream keeps waiting, because a new connection would overtake what this one holds.
            if (sent == 0 && !stream) {
                throw new SocketTimeoutException("the socket's reader has taken nothing for a second");
            }
        }
    }

    @Override
    public void close() throws IOException {
        closed = true;
        synchronized (this) {
            socket.close();
        }
    }
}
