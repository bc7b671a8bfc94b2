package io.millrace.proxy.net.socket;

import io.netty.channel.epoll.Epoll;
import java.io.FileDescriptor;
import java.io.IOException;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.Socket;
import java.net.SocketImpl;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The options of Linux by which a socket of the JDK repeats a lost segment sooner than after 200, 600 and 1,400 ms.
 *
 * <p>Threading: any thread that has the socket for itself, since the number of its descriptor is used.
 * <br>Errors: none; a socket goes without what the system does not offer, which the log is told once.
 * <br>Spec: Linux, Documentation/networking/tcp-thin.rst and ip-sysctl.rst (tcp_rto_min_us).
 * <br>Why: docs/internals/decisions/0029-nodes-retransmit-sooner.md
 */
public final class QuickRetransmission implements Consumer<Socket> {
    private static final Logger LOG = LoggerFactory.getLogger(QuickRetransmission.class);

    static final int IPPROTO_TCP = 6;
    static final int TCP_THIN_LINEAR_TIMEOUTS = 16;
    static final int TCP_RTO_MIN_US = 45;

    /** Above the 40 ms for which the other end may hold back an acknowledgement. The round trip is added to it. */
    private static final int LEAST_TIMEOUT_MICROS = 50_000;

    private final boolean offered = Epoll.isAvailable();
    private final AtomicBoolean told = new AtomicBoolean();

    /** Sets them, on a socket that is connected or not yet, but not layered over another one. */
    @Override
    public void accept(Socket socket) {
        if (!offered) {
            tellOnce("no native library for Linux");
            return;
        }
        try {
            var options = new io.netty.channel.unix.Socket(descriptor(socket));
            options.setIntOpt(IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, 1);
            options.setIntOpt(IPPROTO_TCP, TCP_RTO_MIN_US, LEAST_TIMEOUT_MICROS);
        } catch (IOException | ReflectiveOperationException | RuntimeException refused) {
            tellOnce(refused.toString());
        }
    }

    private void tellOnce(String why) {
        if (!told.getAndSet(true)) {
            LOG.info(
                    "packets lost between nodes are sent again at the system's pace: {} (sooner from Linux 6.15 on)",
                    why);
        }
    }

    static int descriptor(Socket socket) throws ReflectiveOperationException {
        Method implementation = Socket.class.getDeclaredMethod("getImpl");
        Method file = SocketImpl.class.getDeclaredMethod("getFileDescriptor");
        Field number = FileDescriptor.class.getDeclaredField("fd");
        AccessibleObject.setAccessible(new AccessibleObject[] {implementation, file, number}, true);
        return number.getInt(file.invoke(implementation.invoke(socket)));
    }
}
