package io.millrace.proxy.net.socket;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sender of service states to systemd's notification socket.
 *
 * <p>Spec: sd_notify(3). Errors: a failure is logged and never stops the process. Why: the JDK has no Unix datagram
 * sockets, so this uses Netty's epoll library whatever the transport is.
 */
@NullMarked
public final class SystemdNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(SystemdNotifier.class);

    private static final int MAX_ATTEMPTS = 500;
    private static final long RETRY_MILLIS = 10;
    /** Time to flush logs and exit after the grace period. */
    private static final Duration EXIT_MARGIN = Duration.ofSeconds(15);

    private final @Nullable String address;

    /** @param address the value of {@code NOTIFY_SOCKET}: a path, or {@code @} and an abstract name; null disables */
    public SystemdNotifier(@Nullable String address) {
        this.address = address;
    }

    /** Reports that the listeners are open. */
    public void ready() throws InterruptedException {
        report("READY=1");
    }

    /** Makes another process the main process of the service, so that this one may exit. */
    public void replacedBy(long pid) throws InterruptedException {
        report("MAINPID=" + pid);
    }

    /** Reports a graceful shutdown, and asks systemd to wait {@code maxDuration} for it. */
    public void stopping(Duration maxDuration) throws InterruptedException {
        report("STOPPING=1\nEXTEND_TIMEOUT_USEC="
                + maxDuration.plus(EXIT_MARGIN).toMillis() * 1000);
    }

    private void report(String state) throws InterruptedException {
        if (address == null || address.isEmpty()) {
            return;
        }
        try {
            send(address, state);
        } catch (IOException failure) {
            LOG.warn("cannot notify systemd at NOTIFY_SOCKET={}: {}", address, failure.toString());
        }
    }

    private static void send(String address, String state) throws IOException, InterruptedException {
        if (!Epoll.isAvailable()) {
            throw new IOException("Netty's epoll library does not load on this machine; use Type=exec in the unit");
        }
        byte[] bytes = state.getBytes(US_ASCII);
        ByteBuffer datagram = ByteBuffer.allocateDirect(bytes.length).put(bytes);
        Socket socket = Socket.newSocketDomainDgram();
        try {
            // Netty's sendto pads the address with zeros, which changes an abstract name. Its connect does not.
            socket.connect(new DomainSocketAddress(address.startsWith("@") ? "\0" + address.substring(1) : address));
            // The socket does not block, and systemd's queue can be full during boot.
            CountDownLatch never = new CountDownLatch(1);
            for (int attempt = 1; socket.write(datagram, 0, bytes.length) == 0; attempt++) {
                if (attempt == MAX_ATTEMPTS) {
                    throw new IOException("its queue is full");
                }
                never.await(RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
        } finally {
            socket.close();
        }
    }
}
