package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.quic.QuicAcceptor;
import io.millrace.proxy.net.quic.QuicConnection;
import io.millrace.proxy.net.quic.QuicLimits;
import io.millrace.proxy.net.quic.QuicPort;
import io.millrace.proxy.net.quic.QuicRouter;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.http.downstream.Http3Downstream;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/** One worker's UDP socket of an HTTP/3 listener. It applies the listener's access list and limits to QUIC clients. */
@NullMarked
final class QuicDoor extends PortDoor implements QuicAcceptor {
    private final QuicSocket socket;
    private final QuicPort quic;
    private volatile boolean shut;

    QuicDoor(QuicSocket socket, Worker worker, QuicRouter router) {
        super(socket, worker);
        this.socket = socket;
        this.quic = new QuicPort(router, worker, this);
    }

    @Override
    void receive(Listener listener, InetSocketAddress from, InetSocketAddress to, ByteBuf payload) {
        quic.receive(from, to, payload);
    }

    @Override
    public void send(ByteBuf payload, InetSocketAddress from, InetSocketAddress to) {
        port().sendBatched(payload, from, to);
    }

    /** QUIC treats it as a loss. */
    @Override
    public void onSendFailed(Throwable cause) {}

    @Override
    public QuicLimits limits() {
        return Http3Downstream.transportLimits(owner.address().httpSettings.get());
    }

    @Override
    public ServerTls tls() {
        return owner.address().settings().entrance().tls();
    }

    @Override
    public boolean admits(InetSocketAddress client) {
        Listener listener = owner.owner();
        Networks allowed = owner.address().settings().entrance().clients();
        Rejection rejection;
        if (worker.bans(client.getAddress())) {
            rejection = Rejection.BAN;
        } else if (allowed == null || allowed.contains(client.getAddress())) {
            return true;
        } else {
            rejection = Rejection.ADDRESS;
            listener.countIfBanned(allowed, client);
        }
        listener.countEntranceFailure(rejection.failure);
        listener.logRefused(worker, Client.of(client, owner.bound()), rejection.reason);
        return false;
    }

    @Override
    public boolean crowded() {
        Listener listener = owner.owner();
        TlsCounters handshakes = listener.tlsCounters();
        return listener.halfFull()
                || handshakes.inProgress() + handshakes.queuedQuic().get() >= tls().maxHandshakes() / 2;
    }

    @Override
    public boolean admitsHandshake() {
        Listener listener = owner.owner();
        if (listener.tlsCounters().queuedQuic().get() < tls().maxHandshakes()) {
            return true;
        }
        listener.countEntranceFailure(EntranceFailure.HANDSHAKE_OVERLOAD);
        HandshakeScheduler.of(worker).onClientLost();
        return false;
    }

    @Override
    public void onOpened(QuicConnection connection) {
        socket.onOpened();
        BoundAddress address = owner.address();
        Listener listener = address.listener();
        if (shut || socket.retired()) {
            connection.refuse();
        } else if (address.tryEnter()) {
            QuicEntrance entrance = new QuicEntrance(address, worker, connection, tls());
            worker.connections().add(entrance);
            entrance.begin();
        } else if (address.waitsWhenFull()) {
            // The failed attempt held the listener's slot for a moment, which can hide it from a waiting TCP client.
            listener.admission().paused().wake();
            connection.close();
        } else {
            listener.countRefused(worker, connection::remoteAddress, Spoken.UDP, 0);
            connection.refuse();
        }
    }

    @Override
    public void onClosed() {
        socket.onClosed();
    }

    @Override
    public void onRetry() {
        owner.owner().httpCounters().http3().retries().increment();
    }

    @Override
    public void onDropped() {
        owner.owner().httpCounters().http3().dropped().increment();
    }

    /** Its connections need the socket, so it stays open. */
    @Override
    public void shut() {
        shut = true;
    }

    @Override
    public void close() {
        worker.submit(quic::close).syncUninterruptibly();
        // A second turn sends the connections' last packets.
        worker.submit(() -> {}).syncUninterruptibly();
        port().close();
    }
}
