package io.millrace.proxy.net.socket;

import io.millrace.healthcheck.probe.ProbeSockets;
import io.millrace.proxy.net.loop.PollRounds;
import io.millrace.proxy.net.loop.RawHandle;
import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoEvent;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.epoll.Native;
import io.netty.channel.unix.FileDescriptor;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The sockets of plain health checks, as file descriptors in the epoll set of the health loop.
 *
 * <p>Every check has a new connection from a new port, but not a new socket. A connect to AF_UNSPEC resets a connection as a
 * close with SO_LINGER 0 does, and leaves the socket ready for the next one. A socket that did not connect is not reused.
 * Linux derives the initial sequence number of such a connection from the previous one.
 *
 * <p>Threading: that loop, which closes the spare sockets when it ends.
 * <br>Limits: {@value #MAX_SPARE} spare sockets for each address family, which are closed when checks stop.
 * <br>Spec: connect(2).
 * <br>Why: opening, registering and closing a socket is a third of what a TCP check costs.
 */
@NullMarked
public final class EpollProbeSockets implements ProbeSockets {

    /** More than the checks that start together at 5,000 a second. */
    static final int MAX_SPARE = 64;

    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(5);
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_QUICKACK = 12;
    private static final int BUFFER_BYTES = 16 * 1024;
    private static final int FAILED = Native.EPOLLERR | EpollSocket.HUNG_UP;

    /** Edge triggered, so that one registration serves a socket's whole life. */
    private static final EpollIoOps EVENTS = EpollIoOps.valueOf(Native.EPOLLIN | Native.EPOLLOUT | Native.EPOLLET);

    private final IoEventLoop loop;
    private final Duration idleTimeout;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private final ArrayDeque<ProbeSocket> spareIpv4 = new ArrayDeque<>();
    private final ArrayDeque<ProbeSocket> spareIpv6 = new ArrayDeque<>();

    /** Whether a disconnect was seen to work. A sandbox may not support it, and Netty hides that error. */
    private boolean disconnectWorks;

    private boolean idleCheckScheduled;
    private boolean usedSinceIdleCheck;

    /** The loop must be one of the epoll transport. */
    public EpollProbeSockets(IoEventLoop loop) {
        this(loop, IDLE_TIMEOUT);
    }

    EpollProbeSockets(IoEventLoop loop, Duration idleTimeout) {
        this.loop = loop;
        this.idleTimeout = idleTimeout;
    }

    @Override
    public Connection connect(InetSocketAddress address, Handler handler) throws IOException {
        boolean ipv6 = address.getAddress() instanceof Inet6Address;
        ArrayDeque<ProbeSocket> spare = ipv6 ? spareIpv6 : spareIpv4;
        ProbeSocket socket = spare.isEmpty() ? new ProbeSocket(LinuxSocket.newSocketStream(ipv6), spare) : spare.pop();
        ProbeConnection connection = new ProbeConnection(socket, address, handler);
        try {
            socket.connect(connection);
            return connection;
        } catch (IOException | RuntimeException | Error e) {
            socket.close();
            throw e;
        }
    }

    private void scheduleIdleCheck() {
        idleCheckScheduled = true;
        var unused = loop.schedule(this::closeSparesIfIdle, idleTimeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void closeSparesIfIdle() {
        if (usedSinceIdleCheck) {
            usedSinceIdleCheck = false;
            scheduleIdleCheck();
        } else {
            idleCheckScheduled = false;
            List.copyOf(spareIpv4).forEach(ProbeSocket::close);
            List.copyOf(spareIpv6).forEach(ProbeSocket::close);
        }
    }

    /** A socket in the epoll set, with at most one connection at a time. */
    private final class ProbeSocket implements RawHandle {
        private final LinuxSocket calls;
        private final ArrayDeque<ProbeSocket> spare;
        private @Nullable IoRegistration registration;
        private @Nullable PollRounds rounds;
        private @Nullable ProbeConnection connection;
        private long connectRound;

        ProbeSocket(LinuxSocket calls, ArrayDeque<ProbeSocket> spare) {
            this.calls = calls;
            this.spare = spare;
        }

        void connect(ProbeConnection next) throws IOException {
            // The handshake's last ACK then travels with the request. A TCP check resets instead, so the server's
            // application never sees it.
            calls.setIntOpt(IPPROTO_TCP, TCP_QUICKACK, 0);
            try {
                calls.connect(next.address);
            } catch (IOException e) {
                throw next.withAddress(e);
            }
            if (registration == null) {
                calls.setSoLinger(0);
                register();
            }
            connection = next;
            connectRound = round();
        }

        private void register() throws IOException {
            Future<IoRegistration> registered = loop.register(this);
            if (!registered.isSuccess()) {
                throw new IOException("cannot register with the event loop", registered.cause());
            }
            registration = registered.getNow();
            try {
                registration.submit(EVENTS);
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        }

        @Override
        public void registeredIn(PollRounds loopRounds) {
            rounds = loopRounds;
        }

        private long round() {
            return Objects.requireNonNull(rounds).current();
        }

        /** An event of the round in which the connect began is that of an earlier connection. */
        @Override
        public void handle(IoRegistration ignored, IoEvent event) {
            if (connection != null && round() != connectRound) {
                connection.onEvent(((EpollIoEvent) event).ops().value());
            }
        }

        /** Resets an established connection, and keeps the socket if it can. */
        void recycle() {
            connection = null;
            if (spare.size() < MAX_SPARE && tryDisconnect()) {
                spare.push(this);
                usedSinceIdleCheck = true;
                if (!idleCheckScheduled) {
                    scheduleIdleCheck();
                }
            } else {
                close();
            }
        }

        private boolean tryDisconnect() {
            boolean testable = !disconnectWorks && calls.remoteAddress() != null;
            try {
                calls.disconnect();
            } catch (IOException e) {
                return false;
            }
            disconnectWorks |= testable && calls.remoteAddress() == null;
            return disconnectWorks;
        }

        @Override
        public FileDescriptor fd() {
            return calls;
        }

        @Override
        public void close() {
            connection = null;
            spare.remove(this);
            // First leave the epoll set: a child process that is starting holds a copy of the descriptor, and epoll
            // would report this socket's events for the next one with its number.
            if (registration != null) {
                registration.cancel();
            }
            try {
                calls.close();
            } catch (IOException ignored) {
                // The descriptor is gone whatever close reports.
            }
        }
    }

    /** The connection of one check. Once it is closed, its socket may belong to another one. */
    private final class ProbeConnection implements Connection {
        private final ProbeSocket socket;
        private final InetSocketAddress address;
        private final Handler handler;
        private byte @Nullable [] request;
        private int sentBytes;
        private boolean connected;

        ProbeConnection(ProbeSocket socket, InetSocketAddress address, Handler handler) {
            this.socket = socket;
            this.address = address;
            this.handler = handler;
        }

        private boolean isOpen() {
            return socket.connection == this;
        }

        /** The message of a failed connect names the address, as that of a channel does. */
        IOException withAddress(IOException cause) {
            IOException named = new SocketException(cause.getMessage() + ": " + address);
            named.initCause(cause);
            return named;
        }

        void onEvent(int ready) {
            try {
                if (!connected) {
                    finishConnect(ready);
                }
                send();
                if ((ready & (Native.EPOLLIN | FAILED)) != 0) {
                    receive();
                }
            } catch (RuntimeException | Error e) {
                handler.onInternalError(e);
            }
        }

        private void finishConnect(int ready) {
            try {
                if ((ready & FAILED) != 0 && !socket.calls.finishConnect()) {
                    return;
                }
                EphemeralPorts.refuseSelfConnect(socket.calls, address);
            } catch (IOException e) {
                handler.onConnectFailed(withAddress(e));
                return;
            }
            connected = true;
            handler.onConnected();
        }

        @Override
        public void exchange(byte[] bytes) {
            request = bytes;
        }

        private void send() {
            while (request != null && sentBytes < request.length && isOpen()) {
                int length = Math.min(request.length - sentBytes, BUFFER_BYTES);
                int sent;
                try {
                    sent = socket.calls.send(buffer.clear().put(request, sentBytes, length), 0, length);
                } catch (IOException e) {
                    handler.onClosed();
                    return;
                }
                if (sent == 0) {
                    return;
                }
                sentBytes += sent;
            }
        }

        /** Reads until the socket is empty or the handler closes it, which it does at its limit for a response. */
        private void receive() {
            while (request != null && isOpen()) {
                int received;
                try {
                    received = socket.calls.recv(buffer.clear(), 0, BUFFER_BYTES);
                } catch (IOException e) {
                    handler.onReset();
                    return;
                }
                if (received < 0) {
                    handler.onClosed();
                }
                if (received <= 0) {
                    return;
                }
                handler.onData(buffer.limit(received));
            }
        }

        @Override
        public void close() {
            if (isOpen() && connected) {
                socket.recycle();
            } else if (isOpen()) {
                socket.close();
            }
        }
    }
}
