package io.millrace.proxy.feature.cache;

import io.millrace.proxy.feature.cache.FillEvent.Arrived;
import io.millrace.proxy.feature.cache.FillEvent.Failed;
import io.millrace.proxy.feature.cache.FillEvent.Unshared;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.accesslog.Ending.Side;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.Fetch;
import io.millrace.proxy.traffic.http.Interception;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.Method;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One backend request of the cache. It connects its {@link FillMachine} to a worker, a {@link Fetch}, the pool's circuit
 * breaker and the client that started it (its owner). Threading: that worker.
 */
@NullMarked
final class Fill extends FillMachine implements Fetch.Listener {
    /** How long clients wait in an overloaded pool's queue when a stale response could serve them. */
    private static final long MAX_QUEUED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final PoolBreaker breaker;
    private final Worker worker;
    private final Runnable resumeLater = this::resumeLater;
    private final Map<Timer, Deadline> deadlines = new EnumMap<>(Timer.class);
    private @Nullable Fetch fetch;
    private @Nullable CacheLookup owner;
    private boolean overdue;

    Fill(RouteCache route, CacheRequest request, Fills.Key key, Role role, Worker worker) {
        super(new FillStorage(route.config, route.store, request, worker::nowNanos), key, role);
        this.breaker = route.store.fills.breaker(request.scope().pool());
        this.worker = worker;
    }

    /**
     * Sends the client's request.
     *
     * @param waiting null in the background, where it asks for the whole response
     */
    void start(Interception client, @Nullable CacheLookup waiting, @Nullable StoredResponse refreshed) {
        owner = waiting;
        fetch = client.newFetch(this);
        if (waiting == null) {
            Conditions.removeAll(fetch.head());
        }
        storage.open(fetch.head(), refreshed);
        boolean covered = onStart(refreshed, worker.nowNanos());
        if (covered) {
            fetch.skipConnectRetry();
        }
        client.start(fetch, waiting != null);
        if (covered && fetch.queuedByOverload()) {
            setTimer(Timer.QUEUE, MAX_QUEUED_NANOS);
        }
    }

    /** Fetches or refreshes a response without a client. HEAD brings no body, so no other request joins it. */
    void startInBackground(Interception client, @Nullable StoredResponse stale) {
        if (!tryRunInBackground(stale)
                || (client.forwarded().method() == Method.GET && !tryOffer(storage.variants()))) {
            abort();
            return;
        }
        if (stale != null) {
            breaker.onRefresh(stale, worker.nowNanos());
        }
        start(client, null, stale);
        leave(null);
    }

    @Override
    void setTimer(Timer timer, long delayNanos) {
        if (!deadlines.containsKey(timer)) {
            deadlines.put(timer, new FillDeadline(timer));
        }
        worker.setDeadline(deadlines.get(timer), delayNanos);
    }

    @Override
    void cancelTimer(Timer timer) {
        if (deadlines.containsKey(timer)) {
            worker.cancelDeadline(deadlines.get(timer));
        }
    }

    @Override
    void execute(Runnable task) {
        worker.tryExecute(task);
    }

    @Override
    void cancelRequest() {
        Objects.requireNonNull(fetch).cancel();
    }

    private final class FillDeadline extends Deadline {
        private final Timer timer;

        FillDeadline(Timer timer) {
            this.timer = timer;
        }

        @Override
        protected void onDeadline() {
            if (timer == Timer.STALL || timer == Timer.BACKGROUND) {
                onTimer(timer);
            } else if (timer == Timer.OVERDUE || Objects.requireNonNull(fetch).queuedByOverload()) {
                noteFailure();
                overdue = true;
                onTimer(timer);
                if (owner != null) {
                    owner.onOverdue();
                }
            }
        }
    }

    /** A request counts once. Its final timeout may come long after the backend has recovered. */
    private void noteFailure() {
        StoredResponse stale = storage.fallback();
        if (stale != null && !overdue) {
            breaker.onFailure(stale, worker.nowNanos());
        }
    }

    /** The statuses that a stale response may replace (RFC 5861 section 4). */
    static boolean isError(int status) {
        return status == 500 || status == 502 || status == 503 || status == 504;
    }

    @Override
    public void onHead(ResponseHead head, BodyFraming framing) {
        Fetch current = Objects.requireNonNull(fetch);
        boolean failed = isError(head.status());
        if (failed) {
            noteFailure();
        } else {
            breaker.onSuccess(storage.old());
        }
        Arrived confirmed = storage.tryConfirm(current.head(), head);
        if (confirmed != null) {
            current.cancel();
            notifyOwner(confirmed);
            onComplete(confirmed);
            return;
        }
        boolean covered = failed && storage.fallback() != null;
        Arrived stored = role != Role.UNSTORED && !covered ? storage.tryStore(current.head(), head, framing) : null;
        if (stored == null) {
            pass(current, head, framing);
        } else {
            onBegun(stored, worker.coarseNanos());
            notifyOwner(stored);
        }
    }

    private void pass(Fetch current, ResponseHead head, BodyFraming framing) {
        boolean wholeWanted = storage.onPassed(current.head(), head, role != Role.UNSTORED);
        abort();
        if (wholeWanted && owner != null) {
            owner.onWholeWanted();
        }
        Unshared unshared = new Unshared(head.status());
        release(unshared);
        if (owner == null || !owner.tryRelay(current, head, framing)) {
            current.cancel();
            notifyOwner(unshared);
        }
    }

    private void notifyOwner(FillEvent result) {
        CacheLookup waiting = owner;
        owner = null;
        if (waiting != null) {
            waiting.onOwnResult(result);
        }
    }

    @Override
    public void onData(ByteBuf source, int bytes) {
        onBody(source, bytes, worker.coarseNanos());
    }

    @Override
    public void onFlush() {
        StoredBody body = body();
        if (body != null) {
            body.flush();
        }
    }

    @Override
    public boolean full() {
        StoredBody body = body();
        return body != null && body.full(resumeLater);
    }

    private void resumeLater() {
        execute(Objects.requireNonNull(fetch)::resume);
    }

    @Override
    public void onFailure(Failure failure) {
        if (failure.side() != Side.DOWNSTREAM) {
            noteFailure();
        }
        Failed failed = new Failed(failure);
        abort();
        release(failed);
        notifyOwner(failed);
    }
}
