package io.millrace.proxy.feature.cache;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.Fetch;
import io.millrace.proxy.traffic.http.HttpDate;
import io.millrace.proxy.traffic.http.Interception;
import io.millrace.proxy.traffic.policy.InternalRedirect;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One backend request of the cache. It stores the response if it may, and gives it to the requests that wait for it. It goes
 * on when the client that started it leaves.
 *
 * <p>Threading: the worker that started it; {@link #join} and {@link #leave} on any worker.
 */
@NullMarked
final class Fill implements Fetch.Listener {

    /** What the backend's head has brought. */
    sealed interface Result {}

    /**
     * A response that is in the cache's memory.
     *
     * @param age the backend's Age header, which the client that asked gets as it is
     * @param stored false for a confirmed response whose new headers are only for the client that asked
     */
    record Arrived(
            StoredResponse response,
            int backendStatus,
            @Nullable String age,
            boolean stored) implements Result {}

    /** A response that is only for the client that asked. */
    record Unshared(int backendStatus) implements Result {}

    record Failed(Failure failure) implements Result {}

    /** The request that has started a fill. Called on the fill's worker. */
    interface Owner {

        void onOwnResult(Result result);

        /** Offers a response that is not stored. Returns whether it is relayed; if not, {@link #onOwnResult} follows. */
        boolean tryRelay(Fetch fetch, ResponseHead head, BodyFraming framing);
    }

    /** Heads stay well within the limits of their parser, also after a 304 has added to them. */
    private static final int MAX_HEADER_BYTES = 24 * 1024;

    private static final int MAX_HEADERS = 120;

    private static final List<HeaderName> OF_CLIENT = Stream.of(
                    "If-None-Match", "If-Modified-Since", "If-Range", "Range")
            .map(HeaderName::of)
            .toList();

    private final RouteCache route;
    private final CacheStore store;
    private final CacheRequest request;
    private final Fills.Key key;
    private final Worker worker;
    private final long begunNanos;
    private final Runnable resumeLater = this::resumeLater;

    private volatile Fills.@Nullable Watch watch;
    private @Nullable Fetch fetch;
    private @Nullable Owner owner;
    /** The stored response that it refreshes. It has a reference to the body until the head has come. */
    private @Nullable StoredResponse old;
    /** The response whose body is arriving. */
    private @Nullable StoredResponse arriving;

    // Guarded by this.
    private final List<Consumer<Result>> waiters = new ArrayList<>(0);
    private @Nullable Result result;
    private int users = 1;
    private boolean inBackground;
    /** Whether a later request has not joined it, and so fetches the response anew. */
    private boolean superseded;

    private boolean over;

    /** Its creator is its first user. */
    Fill(RouteCache route, CacheRequest request, Fills.Key key, Worker worker) {
        this.route = route;
        this.store = route.store;
        this.request = request;
        this.key = key;
        this.worker = worker;
        this.begunNanos = worker.nowNanos();
    }

    long begunNanos() {
        return begunNanos;
    }

    /**
     * Sends the client's request.
     *
     * @param waiting null for a refresh in the background
     * @param whole whether to ask for the whole response in place of the client's range and conditions
     */
    void start(Interception client, @Nullable Owner waiting, @Nullable StoredResponse refreshed, boolean whole) {
        owner = waiting;
        watch = store.fills.watch(request.url());
        fetch = client.newFetch(this);
        RequestHead head = fetch.head();
        for (int field = 0; whole && field < head.fieldCount(); field++) {
            for (HeaderName name : OF_CLIENT) {
                if (name.matchesAlias(head, field)) {
                    head.drop(field);
                }
            }
        }
        if (whole && refreshed != null && refreshed.body.tryRetain()) {
            old = refreshed;
            addValidator(head, Conditions.IF_NONE_MATCH, refreshed.etag);
            addValidator(head, Conditions.IF_MODIFIED_SINCE, refreshed.lastModified);
            if (refreshed.coversError(route.config, begunNanos)) {
                fetch.skipConnectRetry();
            }
        }
        client.start(fetch, waiting != null);
    }

    /** Refreshes a stale response without a client. A refresh by HEAD brings no body, so no other request joins it. */
    void refreshInBackground(Interception client, StoredResponse stale) {
        if (!tryRunInBackground()) {
            return;
        }
        if (client.forwarded().method() == Method.GET && store.fills.offer(key, this) != null) {
            end(StoredBody.State.BROKEN);
        } else {
            start(client, null, stale, true);
            leave(null);
        }
    }

    private boolean outdated() {
        Fills.Watch current = watch;
        return current != null && current.outdated();
    }

    private static void addValidator(RequestHead head, HeaderName name, @Nullable String value) {
        if (value != null) {
            head.add(name, value);
        }
    }

    // ---- users

    /**
     * Adds a user, who gets the result once, on any thread. Returns false if the fill is over or older than a purge, or if its
     * response has expired while it arrives.
     */
    synchronized boolean join(Consumer<Result> waiter, long nowNanos) {
        boolean expired =
                result instanceof Arrived arrived && arrived.response().leftNanos(route.config, nowNanos) <= 0;
        if (over || expired || outdated()) {
            store.fills.withdraw(key, this);
            superseded = true;
            worker.tryExecute(this::endIfUnwanted);
            return false;
        }
        users++;
        if (result == null) {
            waiters.add(waiter);
        } else {
            waiter.accept(result);
        }
        return true;
    }

    /** A user needs it no longer. Without users it goes on only as one of the few background fills. */
    synchronized void leave(@Nullable Consumer<Result> waiter) {
        if (waiter != null) {
            waiters.remove(waiter);
        }
        if (--users == 0 && !over) {
            worker.tryExecute(this::endIfUnwanted);
        }
    }

    /** Returns false if too many fills run in the background. */
    private synchronized boolean tryRunInBackground() {
        inBackground = inBackground || store.fills.background.tryAcquire();
        return inBackground;
    }

    private void endIfUnwanted() {
        synchronized (this) {
            boolean storing = !superseded && (arriving == null || !arriving.body.overflowed());
            if (over || users > 0 || (storing && tryRunInBackground())) {
                return;
            }
            over = true;
        }
        Objects.requireNonNull(fetch).cancel();
        end(StoredBody.State.BROKEN);
    }

    // ---- the response

    @Override
    public void onHead(ResponseHead head, BodyFraming framing) {
        Fetch current = Objects.requireNonNull(fetch);
        int status = head.status();
        boolean covered = noteHealth(isError(status));
        HeaderLines headers = HeaderLines.of(head);
        boolean bounded = head.length() <= MAX_HEADER_BYTES && head.fieldCount() <= MAX_HEADERS;
        StoredResponse confirmed = old;
        // The body is a placeholder, and the backend decides for each request who gets the file.
        boolean redirects = head.find(InternalRedirect.HEADER) >= 0;
        if (!redirects
                && status == 304
                && confirmed != null
                && (confirmed.etag != null || confirmed.lastModified != null)) {
            current.cancel();
            confirm(confirmed, bounded ? headers : new HeaderLines(List.of()), bounded);
            return;
        }
        boolean isGet = current.head().method() == Method.GET;
        // A body that ends with the connection could be truncated without a sign.
        if (isGet && bounded && !covered && !redirects && framing != BodyFraming.UNTIL_CLOSE) {
            long length = framing == BodyFraming.NONE ? 0 : head.contentLength();
            if (tryStore(status, headers, length)) {
                return;
            }
        }
        if (isGet && status < 500 && status != 206 && status != 304) {
            store.fills.markUnshared(request, worker.nowNanos());
        }
        if (confirmed != null && (isGet || status != confirmed.status)) {
            removeOutdated(confirmed, status);
        }
        Unshared unshared = new Unshared(status);
        Owner waiting = owner;
        publish(unshared);
        end(StoredBody.State.BROKEN);
        if (waiting == null || !waiting.tryRelay(current, head, framing)) {
            current.cancel();
            tell(waiting, unshared);
        }
    }

    /** The statuses that a stale response may replace (RFC 5861 section 4). */
    static boolean isError(int status) {
        return status == 500 || status == 502 || status == 503 || status == 504;
    }

    /** Tells the circuit breakers how the request went. Returns whether it failed and a stale response covers that. */
    private boolean noteHealth(boolean failed) {
        long nowNanos = worker.nowNanos();
        PoolBreaker breaker = store.fills.breaker(request.scope().pool());
        boolean covered = failed && old != null && old.coversError(route.config, nowNanos);
        if (covered) {
            breaker.onFailure(Objects.requireNonNull(old), nowNanos);
        } else if (!failed) {
            breaker.onSuccess(old);
        }
        return covered;
    }

    /** A stale response goes once the backend has something else for its URL. A client cannot remove a fresh one. */
    private void removeOutdated(StoredResponse outdated, int status) {
        if (status < 500
                && status != 400
                && status != 429
                && outdated.leftNanos(route.config, worker.nowNanos()) <= 0) {
            store.remove(request.url(), outdated::equals);
        }
    }

    /** Returns whether the body is being stored. */
    private boolean tryStore(int status, HeaderLines received, long length) {
        HeaderLines headers = dated(received);
        Freshness freshness = freshness(headers);
        Variant variant = storedVariant(status, headers, freshness);
        StoredBody body = variant == null ? null : StoredBody.begin(store.memory, length);
        if (variant == null || body == null) {
            return false;
        }
        arriving =
                new StoredResponse(status, headers, freshness, variant, body, Timing.of(begunNanos, worker.nowNanos()));
        share(new Arrived(arriving, status, headers.value("Age"), true));
        return true;
    }

    /** Updates a stored response with the headers of a 304 (RFC 9111 section 4.3.4). */
    private void confirm(StoredResponse confirmed, HeaderLines update, boolean mayStore) {
        HeaderLines headers = dated(HeaderLines.parse(confirmed.headers).updatedBy(update));
        Freshness freshness = freshness(headers);
        Variant variant = storedVariant(confirmed.status, headers, freshness);
        StoredResponse updated = new StoredResponse(
                confirmed.status,
                headers,
                freshness,
                variant == null ? confirmed.variant : variant,
                confirmed.body,
                confirmed.timing.revalidated(begunNanos, worker.nowNanos()));
        boolean stored = variant != null
                && mayStore
                && updated.headers.length <= MAX_HEADER_BYTES
                && headers.lines().size() <= MAX_HEADERS;
        if (stored) {
            keep(updated);
        } else {
            store.fills.markUnshared(request, worker.nowNanos());
            removeOutdated(confirmed, 304);
        }
        share(new Arrived(updated, 304, headers.value("Age"), stored));
        end(StoredBody.State.COMPLETE);
    }

    private static HeaderLines dated(HeaderLines headers) {
        return headers.has("Date") ? headers : headers.with(List.of(new HeaderLines.Line("Date", HttpDate.now())));
    }

    private Freshness freshness(HeaderLines headers) {
        long delaySeconds = TimeUnit.NANOSECONDS.toSeconds(worker.nowNanos() - begunNanos);
        return Freshness.of(headers, WallClock.source().instant(), delaySeconds);
    }

    /** The requests that the response is stored for; null if it must not be stored. */
    private @Nullable Variant storedVariant(int status, HeaderLines headers, Freshness freshness) {
        List<HeaderName> vary = Variant.parseVary(headers.list("Vary"));
        if (vary == null
                || !request.shares(freshness)
                || !StoredResponse.storable(status, headers, freshness, route.config)) {
            return null;
        }
        if (route.config.lifetimeNanos(freshness) == 0) {
            // Each client has to validate it.
            store.fills.markUnshared(request, worker.nowNanos());
        }
        return Variant.of(request.scope(), vary, Objects.requireNonNull(fetch).head());
    }

    /** Only a complete response shows that requests can wait for each other again: a body may still outgrow the cache. */
    private void keep(StoredResponse complete) {
        if (route.config.lifetimeNanos(complete.freshness) > 0) {
            store.fills.unmark(request);
        }
        store.put(request.url(), complete, this::outdated);
    }

    private void share(Arrived arrived) {
        Owner waiting = owner;
        publish(arrived.stored() ? arrived : new Unshared(arrived.backendStatus()));
        tell(waiting, arrived);
    }

    private synchronized void publish(Result known) {
        result = known;
        owner = null;
        waiters.forEach(waiter -> waiter.accept(known));
        waiters.clear();
    }

    private static void tell(@Nullable Owner waiting, Result known) {
        if (waiting != null) {
            waiting.onOwnResult(known);
        }
    }

    @Override
    public void onData(ByteBuf source, int bytes) {
        StoredBody body = Objects.requireNonNull(arriving).body;
        boolean storing = !body.overflowed();
        body.append(source, bytes);
        if (storing && body.overflowed()) {
            store.fills.markUnshared(request, worker.nowNanos());
            store.fills.withdraw(key, this);
            if (old != null) {
                removeOutdated(old, arriving.status);
            }
            worker.tryExecute(this::endIfUnwanted);
        }
    }

    @Override
    public void onFlush() {
        if (arriving != null) {
            arriving.body.flush();
        }
    }

    @Override
    public boolean full() {
        return arriving != null && arriving.body.full(resumeLater);
    }

    private void resumeLater() {
        worker.tryExecute(Objects.requireNonNull(fetch)::resume);
    }

    @Override
    public void onEnd() {
        end(StoredBody.State.COMPLETE);
    }

    @Override
    public void onFailure(Failure failure) {
        if (failure.side() != Side.DOWNSTREAM) {
            noteHealth(true);
        }
        Owner waiting = owner;
        Failed failed = new Failed(failure);
        publish(failed);
        end(StoredBody.State.BROKEN);
        tell(waiting, failed);
    }

    /** Stores a complete body, and gives up all that the fill holds. */
    private void end(StoredBody.State bodyState) {
        StoredResponse received = arriving;
        arriving = null;
        if (received != null) {
            received.body.finish(bodyState);
            if (bodyState == StoredBody.State.COMPLETE && !received.body.overflowed()) {
                keep(received);
            }
            received.body.release();
        }
        if (old != null) {
            old.body.release();
            old = null;
        }
        store.fills.withdraw(key, this);
        if (watch != null) {
            store.fills.unwatch(request.url(), watch);
        }
        synchronized (this) {
            over = true;
            if (inBackground) {
                inBackground = false;
                store.fills.background.release();
            }
        }
    }
}
