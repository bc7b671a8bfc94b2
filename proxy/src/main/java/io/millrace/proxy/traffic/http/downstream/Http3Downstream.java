package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.quic.QuicConnection;
import io.millrace.proxy.net.quic.QuicLimits;
import io.millrace.proxy.net.socket.Carrier;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.h2.RequestListener;
import io.millrace.proxy.traffic.h2.ResponseStream;
import io.millrace.proxy.traffic.h3.Http3Connection;
import io.millrace.proxy.traffic.h3.Http3Limits;
import io.millrace.proxy.traffic.h3.Http3Owner;
import io.millrace.proxy.traffic.http.Http2Settings;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.HttpWorker;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's HTTP/3 connection.
 *
 * <pre>
 * SERVING ──drain, age, idle──> LEAVING (GOAWAY for none) ──1 s──> LAST (final GOAWAY) ──no stream, quiet──> closed
 * </pre>
 *
 * Closing QUIC drops what the client has not acknowledged, and Netty does not show that. Such data causes
 * retransmissions, so the connection closes once the client has responded to a later frame and nothing was repeated.
 *
 * <p>Threading: its worker.
 */
@NullMarked
public final class Http3Downstream extends MultiplexedDownstream implements Http3Owner, QuicConnection.Handler {
    private enum State {
        SERVING,
        LEAVING,
        LAST
    }

    private static final Logger LOG = LoggerFactory.getLogger(Http3Downstream.class);

    /** With four round trips: long enough for requests on their way, and for several retransmissions. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long after its last response a connection waits for signs that the client has all of it. */
    private static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Longer than the pause between the probes of a quiet stream. */
    private static final long LEAST_TRANSPORT_IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final QuicConnection quic;
    private final Http3Connection connection;
    private final Deadline idle = new IdleDeadline();
    private final Deadline leave = new LeaveDeadline();
    private State state = State.SERVING;
    private long idleSinceNanos;
    private long sentPackets;
    private long receivedBytes;

    /** Whether the last response came before the frame that the client is to acknowledge. */
    private boolean confirming;

    private @Nullable HolderState measured;

    /** @param running the listener's current settings */
    public Http3Downstream(
            ConnectionOwner owner,
            HttpWorker http,
            QuicConnection quic,
            HttpCounters counters,
            Supplier<HttpSettings> running) {
        super(owner, http, counters, running, HttpSettings::http3);
        this.quic = quic;
        this.connection = new Http3Connection(
                worker,
                quic,
                this,
                new Http3Limits(
                        limits.maxStreams(),
                        settings.rules().maxHeadBytes(),
                        settings.requestHeadNanos(),
                        settings.bufferBytes()));
    }

    /** QUIC's own idle timeout only finds clients that have gone. It leaves time for an orderly end before it. */
    public static QuicLimits transportLimits(HttpSettings settings) {
        Http2Settings limits = Objects.requireNonNullElse(settings.http3(), Http2Settings.DEFAULT);
        return new QuicLimits(
                limits.maxStreams(),
                limits.windowBytes(),
                Math.max(LEAST_TRANSPORT_IDLE_NANOS, settings.clientIdleNanos() + 5 * SETTLE_NANOS));
    }

    @Override
    public boolean begin() {
        throw new IllegalStateException("it takes over after a handshake");
    }

    @Override
    public void takeOver(Client known) {
        quic.handler(this);
        identify(known);
        welcome();
    }

    @Override
    void welcome() {
        counters.http3().connections().increment();
        idleSinceNanos = worker.coarseNanos();
        connection.begin();
        worker.setDeadline(idle, settings.clientIdleNanos());
        if (limits.maxAgeNanos() > 0) {
            worker.setDeadline(leave, limits.maxAgeNanos());
        }
    }

    @Override
    public boolean overQuic() {
        return true;
    }

    @Override
    public ConnectionStatus status() {
        return new ConnectionStatus(
                owner().name(), client.toString(), null, ageNanos(), quic.receivedBytes(), quic.sentBytes());
    }

    @Override
    Spoken spoken() {
        return Spoken.HTTP_3;
    }

    @Override
    Carrier carrier() {
        return quic;
    }

    @Override
    void forEachRequest(Consumer<MultiplexedRequest> action) {
        connection.forEachRequest(request -> action.accept((MultiplexedRequest) request));
    }

    @Override
    long arrivedNanos(long nowNanos) {
        return nowNanos;
    }

    @Override
    void noteMalformed() {
        counters.http3().malformed().increment();
    }

    @Override
    void touched(MultiplexedRequest request) {
        super.touched(request);
        connection.awaitTurnEnd();
    }

    @Override
    public @Nullable RequestListener onRequest(ResponseStream stream) {
        if (!admitRequest()) {
            return null;
        }
        MultiplexedRequest request = new MultiplexedRequest(this, stream);
        request.prepare(settings);
        return request;
    }

    @Override
    public void onRequestEnded(RequestListener ended) {
        MultiplexedRequest request = (MultiplexedRequest) ended;
        request.over();
        request.exchange.dispose();
        idleSinceNanos = worker.coarseNanos();
    }

    @Override
    public void onTurnEnd() {
        flushRequests();
    }

    @Override
    public void onHeadTimeout() {
        noteHeadTimeout(0);
    }

    @Override
    public void onWorn() {
        leave();
    }

    @Override
    public void onBroken(boolean flood, String what) {
        (flood ? counters.http3().floods() : counters.http3().broken()).increment();
        if (http.badMessageLog().tryTake(worker.coarseNanos())) {
            LOG.info("listener {}: HTTP/3 connection of {} closed: {}", owner().name(), client, what);
        }
    }

    @Override
    public void onMigrated() {
        identify(Client.of(quic.remoteAddress(), quic.localAddress()).secured(client.tlsOrNull()));
        // What was lost on the old path is repeated only after the client's next packet.
        if (connection.streamCount() > 0) {
            connection.ping();
        }
    }

    @Override
    public void onClosed(@Nullable Throwable cause) {
        state = State.LAST;
        logFault(cause);
        worker.cancelDeadline(idle);
        worker.cancelDeadline(leave);
        connection.onClosed();
        ended();
    }

    @Override
    void leave() {
        if (state == State.SERVING) {
            state = State.LEAVING;
            connection.announceGoAway();
            settle();
        }
    }

    private boolean delivered() {
        return confirming && quic.receivedBytes() > receivedBytes && quic.sentPackets() == sentPackets;
    }

    private void settle() {
        sentPackets = quic.sentPackets();
        receivedBytes = quic.receivedBytes();
        confirming = connection.streamCount() == 0;
        worker.setDeadline(leave, SETTLE_NANOS + 4 * quic.roundTripNanos());
    }

    @Override
    public void abort() {
        connection.close();
    }

    /** Each request has its own state. The connection has that of the healthiest. */
    @Override
    public void measure(Footprint footprint) {
        HolderState healthiest = measureRequests(footprint);
        footprint.add(client.heldBytes());
        connection.measure(footprint, footprint.nowNanos() - idleSinceNanos < SETTLE_NANOS);
        privateUpstreams().measure(footprint);
        measured = footprint.end(healthiest == null ? HolderState.IDLE : healthiest);
    }

    @Override
    public void shed(HolderState held, long bytes) {
        boolean whole = held == measured;
        if (whole && connection.streamCount() == 0) {
            worker.memory().countShed(ShedKind.CONNECTION);
        }
        shedRequests(whole, held);
        if (whole) {
            connection.goAway();
            connection.close();
        }
    }

    private final class IdleDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            long idleNanos = connection.streamCount() == 0 ? worker.coarseNanos() - idleSinceNanos : 0;
            if (idleNanos < settings.clientIdleNanos()) {
                worker.setDeadline(this, settings.clientIdleNanos() - idleNanos);
            } else {
                leave();
            }
        }
    }

    private final class LeaveDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            if (state == State.SERVING) {
                leave();
            } else if (state == State.LEAVING) {
                state = State.LAST;
                connection.goAway();
                settle();
            } else if (connection.streamCount() > 0) {
                settle();
            } else if (delivered() || worker.coarseNanos() - idleSinceNanos >= CONFIRM_NANOS) {
                connection.close();
            } else {
                connection.ping();
                settle();
            }
        }
    }
}
