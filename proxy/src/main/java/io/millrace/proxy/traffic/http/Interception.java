package io.millrace.proxy.traffic.http;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.PoolTimeouts;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request without a body that an {@link Interceptor} has taken over. Its handler responds from its own data or from a
 * {@link Fetch}; either response passes the route's response filters.
 *
 * <p>Threading: the worker of the client's connection. Any call that writes may end the request. After that only {@link
 * #open} and {@link #worker} may be called.
 */
@NullMarked
public final class Interception {

    /** The interceptor's side of one request. */
    public interface Handler {

        /** The client has room for more of the body. */
        void onWritable();

        /** The time of {@link #awaitOther}, or of the whole request, is up. Returns false if the handler does nothing. */
        boolean onTimeout();

        /** The request is over, however it ended. Called once. */
        void onEnd();
    }

    private final HttpWorker http;
    private final Exchange exchange;
    private final DownstreamStream downstream;
    private final Request request;
    private final Responder responder;
    private final Pool pool;
    private final Handler handler;
    private final RequestHead forwarded;
    private final String cookiePrefix;

    private @Nullable ResponseHead response;
    private @Nullable Fetch fetch;
    private byte @Nullable [] affinityCookie;
    private @Nullable Long awaitsOtherSinceNanos;
    private boolean responding;
    private boolean awaitsBody;
    private boolean open = true;

    Interception(Exchange exchange, Pool pool, Handler handler) {
        this.http = exchange.http;
        this.exchange = exchange;
        this.downstream = exchange.downstream;
        this.request = exchange.request;
        this.responder = exchange.responder;
        this.pool = pool;
        this.handler = handler;
        this.forwarded = exchange.copyOf(request.head());
        this.cookiePrefix = exchange.backend().bond.removeCookie(pool, forwarded);
        request.editCopy(forwarded);
    }

    /** Takes a request over. Call it only from {@link Interceptor#intercept}. */
    public static Interception begin(Request request, Pool pool, Handler handler) {
        return ((Exchange) request.owner()).intercept(pool, handler);
    }

    /** Whether a request has been taken over. */
    public static boolean has(Request request) {
        return request.owner() instanceof Exchange exchange && exchange.interceptionOrNull() != null;
    }

    /** The head that the backend has got, or would get if the request had not been taken over. */
    public static RequestHead forwardedHead(Request request) {
        Interception taken = request.owner() instanceof Exchange exchange ? exchange.interceptionOrNull() : null;
        return taken == null ? request.head() : taken.forwarded;
    }

    public boolean open() {
        return open;
    }

    public Worker worker() {
        return http.worker();
    }

    /** The request as the backend would get it: with the route's header edits, and without the affinity cookie. */
    public RequestHead forwarded() {
        return forwarded;
    }

    /** The endpoint's value that {@link #forwarded} lacks in the application's cookie; mostly empty. */
    public String cookiePrefix() {
        return cookiePrefix;
    }

    // ---- the backend

    /** Makes a fetch of {@link #forwarded}, which the caller may edit before it starts it. */
    public Fetch newFetch(Fetch.Listener listener) {
        return new Fetch(request, exchange.copyOf(forwarded), listener);
    }

    /**
     * Starts a fetch with the route's pool, timeouts and retries.
     *
     * @param own whether the client waits for it, and so gets its interim responses, affinity cookie and log fields
     */
    public void start(Fetch started, boolean own) {
        if (own) {
            fetch = started;
        }

        RequestHead unedited = exchange.copyOf(request.head());
        started.start(own ? this : null, request.plan().forwarding(), pool, unedited, exchange);
        http.giveBack(unedited);
    }

    /** Waits for the client's own fetch, until the timeout of the whole request. */
    public void await() {
        beginWait();
        exchange.arm(Exchange.Wait.INTERCEPTOR, PoolTimeouts.NEVER.toNanos());
    }

    /**
     * Waits for another client's fetch. {@link Handler#onTimeout} follows after this time, unless the response has begun.
     * The timeout of the whole request stands still meanwhile, so that a fetch of its own still has all of it.
     */
    public void awaitOther(long nanos) {
        beginWait();
        awaitsOtherSinceNanos = worker().nowNanos();
        exchange.tap.waitFor("cache_fill", pool);
        exchange.armUnbounded(Exchange.Wait.INTERCEPTOR, nanos);
    }

    private void beginWait() {
        endWait();
        exchange.recorder.pool(pool);
        http.worker().memory().noteGrowth(forwarded.heldBytes());
    }

    private void endWait() {
        if (awaitsOtherSinceNanos != null) {
            exchange.extendRequestTimeout(worker().nowNanos() - awaitsOtherSinceNanos);
            awaitsOtherSinceNanos = null;
            exchange.tap.finishStep(null);
        }
    }

    /** The client's own fetch has a final head, or has failed. */
    void onFetched(ExchangeRecorder ofFetch, byte @Nullable [] cookie) {
        exchange.recorder.adopt(ofFetch);
        affinityCookie = cookie;
    }

    void onClientGone() {
        if (fetch != null) {
            fetch.onClientGone();
        }
    }

    void passInterim(ResponseHead interim) {
        if (!responding) {
            responder.sendInterim(interim);
            downstream.flushAnswer();
        }
    }

    /** Sends the head of the client's own fetch. The fetch's timeouts go on, so this request needs none. */
    void relayHead(ResponseHead head, BodyFraming framing) {
        exchange.armRequestTimeout();
        responder.buffer(head);
        send(head, framing);
    }

    boolean throttled() {
        return responder.throttled();
    }

    long sendIdleNanos() {
        return downstream.sendIdleNanos();
    }

    long streamIdleNanos() {
        return pool.timeouts().streamIdle().toNanos();
    }

    // ---- the response

    /** The response that follows hides a failure of the pool. */
    public void markCovered() {
        exchange.recorder.outcome.covered(pool);
    }

    /** Parses a complete HTTP/1.1 head that is given in parts. The caller may edit it before {@link #sendHead}. */
    public ResponseHead parseHead(byte[]... parts) {
        ResponseHead head = http.takeResponseHead();
        response = head;
        for (byte[] part : parts) {
            head.feed(part, 0, part.length);
        }
        if (head.advance() != Progress.COMPLETE) {
            throw new IllegalStateException("invalid response head: " + head.refusal());
        }
        return head;
    }

    /** In place of {@link #parseHead}, takes a copy of a head that it has returned before. */
    public void copyHead(ResponseHead parsed) {
        response = parsed.copyTo(http.takeResponseHead());
    }

    /** Sends the head of {@link #parseHead}. Returns whether the body is to follow; if not, the request is over. */
    public boolean sendHead() {
        ResponseHead head = requireNonNull(response);
        response = null;
        BodyFraming framing = head.framing(responder.toHead());
        endWait();
        exchange.onInterceptorResponding();
        if (framing == BodyFraming.UNTIL_CLOSE) {
            // A body of unknown length is still arriving, and holds its backend if the interceptor cannot store it all.
            responder.buffer(head);
        }
        send(head, framing == BodyFraming.UNTIL_CLOSE ? BodyFraming.CHUNKED : framing);
        http.giveBack(head);
        if (open && framing == BodyFraming.NONE) {
            complete();
        }
        return open;
    }

    private void send(ResponseHead head, BodyFraming framing) {
        long nowNanos = http.worker().nowNanos();
        responding = true;
        exchange.course().answered(head.status(), nowNanos, nowNanos);
        if (affinityCookie != null) {
            CookieBond.markPrivate(pool, head);
        }
        if (!exchange.sendHead(head, framing, affinityCookie) && open) {
            complete();
        }
    }

    /** Sends the next {@code bytes} of the body in {@code source}, which remains the caller's. */
    public void data(ByteBuf source, int bytes) {
        awaitsBody = false;
        exchange.moved();
        responder.data(source, bytes);
    }

    /** Whether the client has no room for more. If so, {@link Handler#onWritable} follows. */
    public boolean full() {
        awaitsBody = false;
        return responder.full();
    }

    /** Suspends the client's idle timeout until the next write. The fetch that brings the body has timeouts of its own. */
    public void awaitBody() {
        awaitsBody = true;
    }

    /** No more of the body is available for now. */
    public void flush() {
        responder.flush();
    }

    /** The body is complete. The connection's next request may begin in this call. */
    public void complete() {
        complete(null, 0);
    }

    void complete(byte @Nullable [] trailers, int trailersLength) {
        exchange.complete(false, trailers, trailersLength);
    }

    /** Sends a response of Millrace's own. */
    public void respond(LocalResponse local) {
        exchange.respond(local, http.worker().nowNanos());
    }

    /** Sends an error if the client can still get one, and cuts the response off otherwise. */
    public void fail(Failure failure) {
        exchange.fail(failure);
    }

    // ---- for the exchange

    boolean responding() {
        return responding;
    }

    boolean awaitsBody() {
        return awaitsBody;
    }

    void onWritable() {
        handler.onWritable();
    }

    void onTimeout() {
        if (!handler.onTimeout()) {
            exchange.ifInTime(() -> exchange.arm(Exchange.Wait.INTERCEPTOR, PoolTimeouts.NEVER.toNanos()));
        }
    }

    void addTo(Footprint footprint) {
        footprint.add(forwarded.heldBytes());
        if (fetch != null) {
            fetch.addTo(footprint);
        }
    }

    void close() {
        open = false;
        handler.onEnd();
        http.giveBack(forwarded);
    }
}
