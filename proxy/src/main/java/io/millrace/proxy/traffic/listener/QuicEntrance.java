package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.quic.QuicConnection;
import io.millrace.proxy.net.tls.HandshakeProblem;
import io.millrace.proxy.net.tls.QuicHandshake;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.client.ProtocolConnection;
import io.millrace.proxy.traffic.client.SelectableConnection;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A QUIC connection during its handshake. It holds a connection slot, and a place among the listener's handshakes. */
@NullMarked
final class QuicEntrance extends DownstreamConnection
        implements QuicConnection.Handler, HandshakeQueue.Waiting, SelectableConnection {
    private final BoundAddress address;
    private final Listener listener;
    private final QuicConnection quic;
    private final ServerTls tls;
    private final HandshakeQueue inProgress;
    private final Client client;
    private final Deadline deadline = new HandshakeDeadline();
    private @Nullable String refusal;
    private HandshakeScheduler.@Nullable Ticket ticket;
    private boolean draining;
    private boolean over;

    QuicEntrance(BoundAddress address, Worker worker, QuicConnection quic, ServerTls tls) {
        super(address, worker);
        this.address = address;
        this.listener = address.listener();
        this.quic = quic;
        this.tls = tls;
        this.inProgress = listener.handshakes(worker);
        this.client = Client.of(quic.remoteAddress(), quic.localAddress());
    }

    @Override
    public boolean begin() {
        quic.handler(this);
        worker.setDeadline(deadline, tls.handshakeTimeoutNanos());
        takePlace();
        return true;
    }

    private void takePlace() {
        if (!inProgress.tryEnter(this, tls.maxHandshakes(), worker.coarseNanos())) {
            refuse(EntranceFailure.TOO_MANY_HANDSHAKES, "too many handshakes are in progress");
        }
    }

    /** The timeout runs on during the wait, because a QUIC client may leave without a packet. */
    @Override
    public void onHello(Runnable proceed) {
        if (!over) {
            inProgress.leave(this);
            listener.tlsCounters().queuedQuic().incrementAndGet();
            HandshakeScheduler scheduler = HandshakeScheduler.of(worker);
            ticket = scheduler.add(
                    scheduler.nextClient(), 0, () -> resume(proceed), () -> fail(EntranceFailure.HANDSHAKE_OVERLOAD));
        }
    }

    private void resume(Runnable proceed) {
        endWait();
        takePlace();
        if (draining) {
            drain();
        }
        proceed.run();
    }

    private void endWait() {
        if (ticket != null) {
            ticket = null;
            listener.tlsCounters().queuedQuic().decrementAndGet();
        }
    }

    @Override
    public void onEstablished() {
        if (over) {
            return;
        }
        // Only now is the address proven. A forged one must not use up another client's limit.
        ConnectionLimit limit = address.settings().entrance().limit();
        if (limit != null && !limit.admit(listener, this, client)) {
            refuse(EntranceFailure.CONNECTION_LIMITED, ConnectionLimit.REFUSAL);
            return;
        }
        try {
            Client known = client.secured(quic.handshake().facts());
            // The rules may have changed since the first packet.
            Rejection rejection = address.settings().entrance().rejectionOrNull(known);
            if (rejection != null) {
                refuse(rejection.failure, rejection.reason);
                return;
            }
            ProtocolConnection protocol = listener.newHttp3Connection(address, worker, quic);
            protocol.owner(owner());
            protocol.inheritId(this);
            leave();
            listener.accepted().increment();
            listener.tlsCounters().done().increment();
            worker.connections().remove(this);
            worker.connections().add(protocol);
            protocol.takeOver(known);
            if (draining) {
                protocol.drainNewClient();
            }
        } catch (SSLException e) {
            refuse(EntranceFailure.HANDSHAKE_FAILED, HandshakeProblem.ofClient(e));
        }
    }

    @Override
    public void onClosed(@Nullable Throwable cause) {
        QuicHandshake handshake = quic.handshake();
        if (over) {
            ended();
            return;
        }
        if (cause instanceof RuntimeException) {
            listener.logFault(worker, cause);
            fail(EntranceFailure.BUG);
        } else if (handshake.lacksCertificate()) {
            refuse(EntranceFailure.UNKNOWN_NAME, "no certificate for the name " + handshake.serverName());
        } else if (!handshake.heard() && ticket == null) {
            leave();
            listener.httpCounters().http3().dropped().increment();
        } else if (cause instanceof SSLException) {
            // BoringSSL's reason is in the outer message. The cause has only quiche's code.
            refuse(
                    EntranceFailure.HANDSHAKE_FAILED,
                    HandshakeProblem.ofClient(
                            cause.getMessage() == null ? cause : new SSLException(cause.getMessage())));
        } else {
            fail(EntranceFailure.CLIENT_GONE);
        }
        ended();
    }

    private void refuse(EntranceFailure failure, String reason) {
        refusal = reason;
        listener.logRefused(worker, client, reason);
        fail(failure);
    }

    private void fail(EntranceFailure cause) {
        if (!over) {
            EntranceFailure failure =
                    ticket == null ? cause : HandshakeScheduler.of(worker).cancel(ticket, cause);
            endWait();
            leave();
            listener.countEntranceFailure(failure);
            listener.logEntranceFailure(worker, client, Spoken.UDP, failure, refusal, ageNanos());
            quic.close();
        }
    }

    private void leave() {
        over = true;
        inProgress.leave(this);
        worker.cancelDeadline(deadline);
    }

    @Override
    public void giveWay() {
        refuse(EntranceFailure.TOO_MANY_HANDSHAKES, "it was silent in its handshake, and others wait for its place");
    }

    @Override
    public void drain() {
        draining = true;
        if (!over && ticket == null) {
            worker.setDeadline(deadline, Entrance.LAST_STEP_NANOS);
        }
    }

    @Override
    public void abort() {
        fail(EntranceFailure.STOPPED);
    }

    @Override
    public boolean matches(ConnectionFilter filter) {
        return !over && filter.matches(this, client, null);
    }

    @Override
    public void endSelected(ConnectionFilter filter) {
        fail(EntranceFailure.DISCONNECTED);
    }

    @Override
    public boolean overQuic() {
        return true;
    }

    @Override
    public ConnectionStatus status() {
        return new ConnectionStatus(
                listener.name(), client.toString(), null, ageNanos(), quic.receivedBytes(), quic.sentBytes());
    }

    @Override
    public void measure(Footprint footprint) {
        if (!over) {
            footprint.add(QuicConnection.BASE_BYTES);
            footprint.endHandshake(begunNanos());
        }
    }

    @Override
    public void shed(HolderState state, long bytes) {
        worker.memory().countShed(ShedKind.HANDSHAKE);
        fail(EntranceFailure.OUT_OF_MEMORY);
    }

    private final class HandshakeDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            fail(draining ? EntranceFailure.STOPPED : EntranceFailure.TIMEOUT);
        }
    }
}
