package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.Deadline;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether an HTTP/1 client's FIN is a half-close, which follows its request at once, or ends the request.
 *
 * <p>An early FIN behind the start of a response may be either. A client that has left resets the connection at the next
 * write, so only a response that may never write again is ended here.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
public final class ClientClose extends Deadline {

    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Exchange exchange;
    private final long begunNanos;

    private ClientClose(Exchange exchange) {
        this.exchange = exchange;
        this.begunNanos = exchange.begunNanos();
    }

    /** The FIN has come during a request, {@code delayNanos} after the client's last byte. */
    public static void onFin(Exchange exchange, long delayNanos) {
        long windowNanos = exchange.settings().abortOnCloseNanos();
        exchange.backend().repeats.clientClosed = windowNanos > 0;
        boolean answering = exchange.answering();
        boolean left = delayNanos >= windowNanos || (answering && exchange.body() == ResponseBody.STREAM);
        if (windowNanos > 0 && left) {
            exchange.fail(Failure.CLIENT_GONE);
        } else if (!answering) {
            exchange.recorder.outcome.inputEnded(
                    exchange.phase(), exchange.http.worker().nowNanos());
            exchange.reportClientGone();
        } else if (exchange.bodyStalled()) {
            exchange.recorder.outcome.leftStalledBody();
        } else if (windowNanos > 0 && exchange.body() == ResponseBody.UNSIZED) {
            exchange.http.worker().setDeadline(new ClientClose(exchange), QUIET_NANOS);
        }
    }

    @Override
    protected void onDeadline() {
        boolean sameResponse = exchange.answering() && exchange.begunNanos() == begunNanos;
        if (sameResponse && exchange.quietNanos() >= QUIET_NANOS && !exchange.responder.full()) {
            exchange.fail(Failure.CLIENT_GONE);
        }
    }
}
