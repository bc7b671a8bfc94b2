package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.Carrier;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.client.ClientGate;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.proxy.traffic.http.ActiveRoutes;
import io.millrace.proxy.traffic.http.DownstreamStream;
import io.millrace.proxy.traffic.http.Exchange;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.PrivateUpstreams;
import io.millrace.proxy.traffic.http.RequestSender;
import io.millrace.proxy.traffic.l4.Relay;
import java.util.function.Predicate;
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
    public final void drainConnection() {
        connection.drain();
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

    /** The relay that the request has become; null for none. */
    abstract @Nullable Relay relay();

    final boolean matches(ConnectionFilter filter) {
        return exchange.matches(filter, connection, relay() != null);
    }

    /** Ends the request, whose connection goes on. One that only has to leave its endpoint is retried if that is safe. */
    final void endSelected(ConnectionFilter filter) {
        Relay tunnel = relay();
        if (filter.endpoint() != null) {
            disconnectFrom(filter.endpoint(), false);
        } else if (tunnel != null) {
            tunnel.reset(By.DISCONNECT);
        } else {
            exchange.fail(Failure.DISCONNECTED);
        }
    }

    /** Ends the request without a response, because its connection is about to be reset. */
    final void abandon() {
        Relay tunnel = relay();
        if (tunnel != null) {
            tunnel.reset(By.DISCONNECT);
        } else {
            exchange.abandon(Failure.DISCONNECTED);
        }
    }

    final void disconnectFrom(Predicate<Endpoint> leave, boolean down) {
        exchange.backend().disconnectFrom(leave, down, relay());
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
