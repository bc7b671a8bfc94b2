package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.Carrier;
import io.millrace.proxy.traffic.client.ClientGate;
import io.millrace.proxy.traffic.http.ActiveRoutes;
import io.millrace.proxy.traffic.http.DownstreamStream;
import io.millrace.proxy.traffic.http.Exchange;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.PrivateUpstreams;
import io.millrace.proxy.traffic.http.RequestSender;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A client's request in any HTTP version, with its exchange and its minimum body rate. Threading: its worker. */
@NullMarked
abstract class ServerStream<C extends HttpDownstream> implements DownstreamStream {
    final C connection;
    final Worker worker;
    final Carrier carrier;
    final Exchange exchange;
    final RequestSender sender;
    final BodyClock bodyClock = new BodyClock();
    /** Those of the current request. */
    HttpSettings settings;

    ServerStream(C connection, Carrier carrier) {
        this.carrier = carrier;
        this.settings = connection.settings;
        this.connection = connection;
        this.worker = connection.http.worker();
        this.exchange = new Exchange(connection.http, this, connection.counters);
        this.sender = exchange.sender();
    }

    /** A clock that stands while the connection waits for its bandwidth group. */
    final long clientNanos() {
        return worker.coarseNanos() - carrier.throttledNanos();
    }

    /** Sets the client's deadline, which leads to {@link #checkBodyClock} while the body is arriving. */
    abstract void arm(long delayNanos);

    @Override
    public final @Nullable ActiveRoutes activeRoutesOrNull() {
        return connection.owner().address() instanceof ActiveRoutes routes ? routes : null;
    }

    @Override
    public final String listenerOrNull() {
        return connection.owner().name();
    }

    @Override
    public final PrivateUpstreams privateUpstreams() {
        return connection.privateUpstreams();
    }

    @Override
    public int pieceBytes() {
        return Math.min(DownstreamStream.super.pieceBytes(), settings.bufferBytes());
    }

    /** Whether the listener now denies the client behind the trusted proxy that has asked for this tunnel. */
    final boolean tunnelClientDenied() {
        return ClientGate.rejectsBehind(connection, connection.client, exchange.tunnelClient());
    }

    /** The client may send its body from now on, or has begun without waiting for 100 (Continue). */
    final void startBodyClock() {
        if (!requestComplete() && settings.minBodyRate() > 0 && bodyClock.start(clientNanos())) {
            arm(settings.requestBodyNanos());
        }
    }

    final void checkBodyClock() {
        if (!bodyClock.running() || requestComplete()) {
            return;
        }
        long graceNanos = settings.requestBodyNanos();
        long leftNanos = exchange.backend().exemptFromBodyRate()
                ? graceNanos
                : bodyClock.leftNanos(clientNanos(), graceNanos, settings.minBodyRate());
        if (leftNanos > 0) {
            arm(leftNanos);
        } else {
            exchange.fail(Failure.BODY_TIMEOUT);
        }
    }
}
