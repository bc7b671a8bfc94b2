package io.millrace.proxy.backend.upstream;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.healthcheck.probe.TlsFallback;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.value.EndpointAddress;
import io.millrace.proxy.net.egress.EndpointLinks;
import io.millrace.proxy.net.egress.LinkConnector;
import io.millrace.proxy.net.egress.LinkLease;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.LogBudget;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.ConnectListener;
import io.millrace.proxy.net.socket.SocketBinding;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.tls.HandshakeListener;
import io.millrace.proxy.net.tls.HandshakeProblem;
import io.millrace.proxy.net.tls.TlsSocket;
import io.millrace.proxy.stats.tally.Phase;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to connect to one endpoint, up to the first byte of the protocol that the connection is for: it ends exactly once,
 * connected, failed, or given up by its owner.
 *
 * <p>Threading: the worker's loop. The outcome is told to the {@link Listener}, possibly before {@link #start} returns, and
 * a failure to the endpoint. Whether a connection alone is a sign of life depends on what it is for, so the listener says it.
 */
public final class Connecting extends Deadline implements ConnectListener, HandshakeListener, LinkLease.User {

    /** Who waits for the connection. */
    public interface Listener {
        /**
         * Ownership: the socket, which is not read yet, is the listener's from here on; a {@link TlsSocket} where the prelude has TLS.
         */
        void onConnected(Endpoint endpoint, TcpSocket socket);

        void onConnectFailed(Endpoint endpoint, ConnectFailure failure);

        /** Whether {@code failure} must not count against the endpoint, because this node is the likely cause. */
        default boolean excuses(ConnectFailure failure) {
            return false;
        }

        /** Whether {@code failure} says nothing about the other ports of an endpoint without a port. */
        default boolean concernsOnlyPort(ConnectFailure failure) {
            return false;
        }
    }

    /*
     *   start ──> connect ──> PROXY header ──> TLS handshake ──> connected
     *                └────────── failed, or out of time ───┘
     */
    private static final Logger LOG = LoggerFactory.getLogger(Connecting.class);

    /** Of all handshakes that fail; each is counted at its endpoint. */
    private static final LogBudget FAILED_HANDSHAKES = new LogBudget();

    private static final LogBudget NO_SOURCE_ADDRESS_LOG = new LogBudget();

    private static final LogBudget NO_PERMISSION_LOG = new LogBudget();

    private static final long MIN_BACKLOG_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Worker worker;
    private final Endpoint endpoint;
    private InetSocketAddress address;
    private Listener listener;
    private TcpSocket socket;
    private Prelude prelude;

    /** Null unless the endpoint has links. */
    private LinkConnector overLinks;

    /** Null for the node's own address. */
    private SocketBinding binding;

    /** Both null until the first TLS handshake. */
    private TlsFallback.Choice tlsChoice;

    private SSLEngine engine;

    private long startedNanos;
    private long limitNanos;
    private int bufferBytes;

    /** Null unless the endpoint has a fallback address. */
    private FallbackConnector overFamilies;

    /** Whether {@link #start} has not returned yet. */
    private boolean starting;

    public Connecting(Worker worker, Endpoint endpoint, Listener listener) {
        this.worker = worker;
        this.endpoint = endpoint;
        this.address = endpoint.address();
        this.listener = listener;
    }

    /** Connects to this port if the endpoint has none. Call it before {@link #start}. */
    public Connecting forPort(int listenerPort) {
        address = EndpointAddress.at(endpoint.address(), listenerPort);
        return this;
    }

    /** Connects from the address of {@code client} if the endpoint is transparent. Call it before {@link #start}. */
    public void onBehalfOf(InetSocketAddress client) {
        binding = endpoint.bindingOrNull(client);
    }

    /**
     * Begins to connect.
     *
     * @param bufferBytes bound of what waits in memory for a slow peer, see {@link TcpSocket#bound}
     * @param timeoutNanos for all of it
     */
    public void start(int bufferBytes, long timeoutNanos, Prelude wanted) {
        prelude = wanted;
        endpoint.connects().increment();
        startedNanos = worker.nowNanos();
        limitNanos = timeoutNanos;
        worker.setDeadline(this, timeoutNanos);
        this.bufferBytes = bufferBytes;
        starting = true;
        EndpointLinks links = endpoint.linksOrNull();
        FallbackRoute fallback = endpoint.fallbackOrNull();
        if (links != null) {
            connectOver(links, timeoutNanos);
        } else if (fallback != null) {
            overFamilies = new FallbackConnector(worker, fallback, address.getPort(), bufferBytes, timeoutNanos, this);
            overFamilies.start();
        } else {
            socket = Sockets.connect(worker, address, bufferBytes, binding, null, this);
        }
        starting = false;
    }

    private void connectOver(EndpointLinks links, long timeoutNanos) {
        overLinks = new LinkConnector(worker, links, address, bufferBytes, timeoutNanos, this);
        overLinks.start();
    }

    /** The link has died during the TLS handshake, which starts again over another one. */
    @Override
    public void onLinkDown() {
        EndpointLinks links = endpoint.linksOrNull();
        if (links != null && listener != null) {
            socket.reset();
            socket = null;
            connectOver(links, overLinks.timeoutNanos());
        }
    }

    private void closeSockets() {
        if (overLinks != null) {
            overLinks.cancel();
        }
        if (overFamilies != null) {
            overFamilies.cancel();
        }
        if (socket != null) {
            socket.close();
        }
    }

    /** Adds the socket, with its TLS handshake if there is one, to the current part of {@code footprint}. */
    public void measure(Footprint footprint) {
        if (socket != null && socket.open()) {
            socket.measure(footprint);
        }
    }

    /** The owner no longer wants the connection. */
    public void cancel() {
        listener = null;
        worker.cancelDeadline(this);
        closeSockets();
    }

    @Override
    public void onConnected(TcpSocket connected) {
        connected.countAmong(endpoint.connections());
        if (prelude.proxyHeaderOrNull() != null) {
            send(connected, prelude.proxyHeaderOrNull());
        }
        if (prelude.tlsOrNull() != null) {
            shakeHands(connected);
        } else {
            finish(connected);
        }
    }

    /** At once, since there are protocols in which the server speaks first. */
    private void send(TcpSocket connected, byte[] header) {
        ByteBuf out = worker.allocator().directBuffer(header.length).writeBytes(header);
        connected.write(out, header.length);
        out.release();
        connected.flush();
    }

    private void shakeHands(TcpSocket connected) {
        TlsSocket secured;
        if (tlsChoice == null) {
            tlsChoice = prelude.tlsOrNull().fallback().first(address);
        }
        try {
            engine = prelude.tlsOrNull()
                    .newEngine(worker.allocator(), hostNameOrNull(), address, prelude.offer(), tlsChoice);
            secured = new TlsSocket(worker, connected, engine, this);
        } catch (RuntimeException e) {
            connected.close();
            onHandshakeFailed(e);
            return;
        }
        socket = secured;
        LinkLease.watch(connected, this);
        secured.startHandshake();
    }

    private String hostNameOrNull() {
        return endpoint.identity().way().hostName();
    }

    @Override
    public void onHandshake(TlsSocket secured) {
        LinkLease.watch(secured, null);
        try {
            prelude.tlsOrNull().fallback().onSuccess(tlsChoice, address, engine.getSession());
        } catch (SSLException refused) {
            onHandshakeFailed(refused);
            return;
        }
        finish(secured);
    }

    /** Starts again, in the time that is left. */
    private void retryWith(TlsFallback.Choice next) {
        tlsChoice = next;
        closeSockets();
        socket = null;
        start(bufferBytes, Math.max(1, limitNanos - (worker.nowNanos() - startedNanos)), prelude);
    }

    private void finish(TcpSocket connected) {
        worker.cancelDeadline(this);
        worker.reports().timed(endpoint.tally(), Phase.CONNECT, worker.nowNanos() - startedNanos);
        Listener told = listener;
        listener = null;
        told.onConnected(endpoint, connected);
    }

    @Override
    public void onHandshakeFailed(Throwable cause) {
        TlsFallback.Choice next = prelude.tlsOrNull().fallback().onFailure(tlsChoice, address, cause);
        if (next != null) {
            retryWith(next);
            return;
        }
        if (Sockets.isFault(cause)) {
            LOG.error("endpoint {}: no TLS after an internal error", endpoint, cause);
        } else if (FAILED_HANDSHAKES.tryTake(worker.nowNanos())) {
            LOG.warn("endpoint {}: {}", endpoint, reason(cause));
        }
        if (cause instanceof IOException && !(cause instanceof SSLException)) {
            // Closed or reset without an alert: a port forwarder such as Docker's accepts while its server restarts.
            endpoint.outage().refused(worker.nowNanos());
        }
        fail(ConnectFailure.TLS_FAILED);
    }

    private String reason(Throwable cause) {
        String expected = prelude.tlsOrNull().expectedName(hostNameOrNull(), address);
        return HandshakeProblem.ofEndpoint(endpoint.identity().hostAndPort(), expected, cause);
    }

    @Override
    public void onConnectFailed(Throwable cause) {
        Errno ofUnixSocket = UnixAddress.isUnix(address) ? Errno.of(cause) : Errno.OTHER;
        if (ofUnixSocket == Errno.EAGAIN) {
            awaitBacklog();
            return;
        }
        if (ofUnixSocket == Errno.EACCES && NO_PERMISSION_LOG.tryTake(worker.nowNanos())) {
            LOG.warn("endpoint {}: permission denied (expected: write access to the socket file)", endpoint);
        }
        ConnectFailure failure = ConnectFailure.of(cause);
        if (failure == ConnectFailure.NO_SOURCE_ADDRESS) {
            logNoSourceAddress(cause);
        }
        if (starting && failure.blamesEndpoint()) {
            // The listener goes on to the next endpoint. Within this call, a large pool would overflow the stack.
            worker.execute(() -> failUnlessEnded(failure));
        } else {
            fail(failure);
        }
    }

    /** A Unix socket with a full backlog fails the connect at once. This repeats it with backoff, as TCP would. */
    private void awaitBacklog() {
        Runnable again = () -> {
            if (listener != null) {
                socket = Sockets.connect(worker, address, bufferBytes, this);
            }
        };
        long waitNanos = MIN_BACKLOG_WAIT_NANOS + (worker.nowNanos() - startedNanos) / 4;
        worker.loop().schedule(again, waitNanos, TimeUnit.NANOSECONDS);
    }

    private void failUnlessEnded(ConnectFailure failure) {
        if (listener != null) {
            fail(failure);
        }
    }

    /** Once for each connect backoff. */
    private void logNoSourceAddress(Throwable cause) {
        long nowNanos = worker.nowNanos();
        if (!endpoint.passOver().failedLately(nowNanos) && NO_SOURCE_ADDRESS_LOG.tryTake(nowNanos)) {
            LOG.warn(
                    "endpoint {}: cannot connect, {}: no free source port, or no source address of its family ({})",
                    endpoint,
                    Errno.of(cause),
                    cause.toString());
        }
    }

    @Override
    protected void onDeadline() {
        fail(ConnectFailure.TIMED_OUT);
    }

    private void fail(ConnectFailure failure) {
        worker.cancelDeadline(this);
        endpoint.connectFailures().increment();
        boolean ofServer = !listener.concernsOnlyPort(failure);
        if (ofServer && failure.suggestsRestart()) {
            endpoint.outage().refused(worker.nowNanos());
        }
        if (ofServer && failure.blamesEndpoint() && !listener.excuses(failure)) {
            endpoint.unreachable(failure.phrase(), worker.nowNanos());
        }
        Listener told = listener;
        listener = null;
        closeSockets();
        told.onConnectFailed(endpoint, failure);
    }
}
