package io.millrace.proxy.backend.upstream;

import io.millrace.healthcheck.probe.Fallback;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.ConnectListener;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One connect over the addresses of a {@link FallbackRoute}. The second address is tried when the first fails or stays silent, and
 * the first connection wins.
 *
 * <p>Threading: the worker's loop. Time: the owner cancels it at the connect timeout. Spec: RFC 8305, section 5.
 */
@NullMarked
final class FallbackConnector extends Deadline {
    private final Worker worker;
    private final FallbackRoute route;
    private final int port;
    private final int bufferBytes;
    private final long delayNanos;
    private final ConnectListener listener;
    private final Iterator<InetAddress> waiting;
    private final List<Connect> running = new ArrayList<>(2);
    private @Nullable Throwable failure;
    private boolean ownRefused;

    FallbackConnector(
            Worker worker,
            FallbackRoute route,
            int port,
            int bufferBytes,
            long timeoutNanos,
            ConnectListener listener) {
        this.worker = worker;
        this.route = route;
        this.port = port;
        this.bufferBytes = bufferBytes;
        this.delayNanos = Math.min(Fallback.DELAY.toNanos(), timeoutNanos / 2);
        this.listener = listener;
        this.waiting = route.order(worker.nowNanos()).iterator();
    }

    /** The listener may be called before this returns. */
    void start() {
        tryNext();
    }

    /** Returns whether there was an address to try. */
    private boolean tryNext() {
        // A refusal ends the connect at the next deadline, which must leave time for a distant fallback address.
        worker.setDeadline(this, ownRefused ? 2 * delayNanos : delayNanos);
        if (!waiting.hasNext()) {
            return false;
        }
        Connect connect = new Connect(waiting.next());
        running.add(connect);
        InetSocketAddress peer = new InetSocketAddress(connect.address, port);
        connect.socket = Sockets.connect(worker, peer, bufferBytes, connect);
        return true;
    }

    /** A stopped server whose fallback address is filtered must not cost each client the whole connect timeout. */
    @Override
    protected void onDeadline() {
        if (!tryNext() && ownRefused && failure != null) {
            fail(failure);
        }
    }

    private void fail(Throwable cause) {
        cancel();
        listener.onConnectFailed(cause);
    }

    /** Closes the sockets that are still connecting. */
    void cancel() {
        worker.cancelDeadline(this);
        for (Connect connect : running) {
            if (connect.socket != null) {
                connect.socket.close();
            }
        }
        running.clear();
    }

    private final class Connect implements ConnectListener {
        private final InetAddress address;
        private @Nullable TcpSocket socket;

        Connect(InetAddress address) {
            this.address = address;
        }

        @Override
        public void onConnected(TcpSocket connected) {
            running.remove(this);
            cancel();
            route.onConnected(address);
            listener.onConnected(connected);
        }

        @Override
        public void onConnectFailed(Throwable cause) {
            running.remove(this);
            ConnectFailure kind = ConnectFailure.of(cause);
            if (!kind.blamesEndpoint()) {
                fail(cause);
                return;
            }
            boolean own = address.equals(route.own().getAddress());
            ownRefused |= own && kind == ConnectFailure.REFUSED;
            // This host may lack the fallback's family, which says nothing about the server.
            Throwable reported = own || failure == null ? cause : failure;
            failure = reported;
            if (!tryNext() && running.isEmpty()) {
                fail(reported);
            }
        }
    }
}
