package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.traffic.policy.Buffering;
import io.millrace.proxy.traffic.policy.RoutePlan;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The phase of a {@link BackendCall} in which a {@link RequestBuffer} fills. It decides whether a body is buffered, and
 * which pool gets it afterwards. It is created for a call's first body on a route with {@code buffering}, and reused.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class BufferingPhase {

    private final BackendCall call;
    private final Exchange exchange;

    /** Whether the body is streamed, provided that its first connection is HTTP/2. */
    private boolean assumesGrpc;

    BufferingPhase(BackendCall call, Exchange exchange) {
        this.call = call;
        this.exchange = exchange;
    }

    /** Whether a body is to come, on a route that buffers requests. */
    static boolean appliesTo(Exchange exchange) {
        Buffering policy = exchange.request.plan().forwarding().buffering();
        return policy != null && policy.requestBytes() > 0 && !exchange.downstream.requestComplete();
    }

    /** Starts to read the body, unless it is to be streamed. */
    boolean tryBegin(Pool chosen) {
        assumesGrpc = false;
        if (!appliesTo(exchange)) {
            return false;
        }
        if (mayStreamGrpc(chosen)) {
            assumesGrpc = true;
            return false;
        }
        exchange.recorder.pool(chosen);
        begin(chosen);
        return true;
    }

    /** gRPC-Web also runs over HTTP/1.1, where each call would cost a connection in {@link #tryBeginInsteadOf}. */
    private boolean mayStreamGrpc(Pool chosen) {
        return switch (chosen.upstreamProtocol()) {
            case H1, FASTCGI -> false;
            case H2 -> call.speaksGrpc();
            case AUTO -> chosen.tlsOrNull() != null && call.speaksGrpc() && !FieldLines.isGrpcWeb(call.head());
        };
    }

    /**
     * Buffers a body after all that claims to be gRPC, as any can, and has got an HTTP/1.1 connection. The connection is
     * closed, because even an unused one can hold a backend's worker.
     */
    boolean tryBeginInsteadOf(UpstreamStream found) {
        boolean mistaken = assumesGrpc && !found.multiplexed();
        assumesGrpc = false;
        if (mistaken) {
            found.cancel();
            call.attempt.end(Attempt.End.CANCELLED, "not_http2");
            call.attempt.sampling.end();
            exchange.course().trial(null);
            call.search.releaseSlot();
            begin(call.pool());
        }
        return mistaken;
    }

    private void begin(Pool pool) {
        call.onBuffering(pool);
        call.sender.openBuffer(this, policy());
        exchange.tap.waitFor("request_body", pool);
        exchange.armIdle();
        if (call.head().expectContinue()) {
            call.head().dropExpect();
            exchange.responder.sendContinue();
        }
    }

    /** The body is complete, or does not fit. A reload may have replaced the pool meanwhile. */
    void end() {
        long nowNanos = call.worker.nowNanos();
        exchange.tap.finishStep(null);
        exchange.armRequestTimeout();
        exchange.recorder.course().buffered(nowNanos);
        if (call.searched()) {
            call.searchAgain();
        } else {
            call.beginSearch(routedPool(), call.head(), nowNanos);
        }
    }

    /** The request follows its route to another pool, if nothing else of the route has changed. */
    private Pool routedPool() {
        RoutePlan plan = exchange.routeAfterReloadOrNull();
        Buffering next = plan == null ? null : plan.forwarding().buffering();
        Pool pool = plan != null
                        && next != null
                        && next.route().equals(policy().route())
                        && !plan.pools().contains(call.pool().ref())
                ? plan.pool(exchange.request)
                : null;
        return pool == null ? call.pool() : pool;
    }

    private Buffering policy() {
        return Objects.requireNonNull(exchange.request.plan().forwarding().buffering());
    }
}
