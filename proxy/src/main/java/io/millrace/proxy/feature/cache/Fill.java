package io.millrace.proxy.feature.cache;

import io.millrace.proxy.feature.cache.FillEvent.Arrived;
import io.millrace.proxy.feature.cache.FillEvent.Begun;
import io.millrace.proxy.feature.cache.FillEvent.Delayed;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One backend request of the cache, with the client that started it (its owner) and those that wait for it (its followers).
 * It goes on for a limited time when they have left.
 *
 * <p>A follower that has got the head can no longer take another response. So followers wait for the complete body, unless
 * it keeps arriving and a {@link BodyResumption} could complete it. One of unknown length could also outgrow the cache, and
 * tie its readers together.
 *
 * <p>A stuck request looks like a slow page, for which all followers at once would overload the backend. So they retry one
 * by one, a second apart, and the first response serves those that still wait.
 *
 * <p>Threading: the worker that started it; {@link #join} and {@link #leave} on any worker.
 */
@NullMarked
final class Fill implements Fetch.Listener {

    /** The request that has started a fill. Called on the fill's worker. */
    interface Owner {

        void onOwnResult(FillEvent result);

        /** See {@link Delayed#OVERDUE}. A result still follows. */
        void onOverdue();

        /** Offers a response that is not stored. Returns whether it is relayed; if not, {@link #onOwnResult} follows. */
        boolean tryRelay(Fetch fetch, ResponseHead head, BodyFraming framing);

        /** The response has only a range or no body, and the whole one could be stored. */
        void onWholeWanted();
    }

    /** Followers stream a body of known length that still arrives this long after its head. */
    private static final long STREAM_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long RETRY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long clients wait in an overloaded pool's queue when a stale response could serve them. */
    private static final long MAX_QUEUED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The longest wait of a follower, beyond the page's usual time. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A body of known length has stalled if less than this arrives in {@link Timing#PATIENCE_NANOS}. */
    private static final int PROGRESS_BYTES = 8 * 1024;

    /** How long it runs without clients, unless the page is known to need more. */
    private static final long BACKGROUND_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How often that time starts again for a body of known length that has never stalled. */
    private static final int MAX_EXTENSIONS = 9;

    private final CacheConfig config;
    private final Fills fills;
    private final PoolBreaker breaker;
    private final FillStorage storage;
    private final Fills.Key key;
    private final Worker worker;
    private final Runnable resumeLater = this::resumeLater;
    private final Deadline stall = deadline(this::onStalled);
    private final Deadline patience = deadline(this::onOverdue);
    private final Deadline queueLimit = deadline(this::onQueueLimit);
    private final Deadline backgroundLimit = deadline(this::onBackgroundLimit);

    private @Nullable Fetch fetch;
    private @Nullable Owner owner;
    private boolean stores = true;
    private boolean overdue;
    private boolean isRetry;
    private long headNanos;
    private int uncountedBytes;
    private int extensions;

    // Guarded by this.
    private final List<Consumer<FillEvent>> followers = new ArrayList<>(0);
    /** The response whose body is arriving. Only the fill's worker writes it. */
    private @Nullable Arrived arriving;

    private int users = 1;
    private boolean joinable = true;
    private boolean inBackground;
    /** False if it ends with its last user. */
    private boolean worthFinishing = true;

    private boolean over;

    /** Its creator is its first user. */
    Fill(RouteCache route, CacheRequest request, Fills.Key key, Worker worker) {
        this.config = route.config;
        this.fills = route.store.fills;
        this.breaker = fills.breaker(request.scope().pool());
        this.storage = new FillStorage(route, request, worker);
        this.key = key;
        this.worker = worker;
    }

    private static Timing timing(@Nullable StoredResponse refreshed) {
        return refreshed == null ? Timing.UNKNOWN : refreshed.timing;
    }

    /** Its owner has waited for a stalled fill, and so have its followers. Call it before the start. */
    void markRetry() {
        isRetry = true;
    }

    /** Another fill stores this response. A copy for each client would evict other entries. Call it before the start. */
    synchronized void storeNothing() {
        stores = false;
        worthFinishing = false;
    }

    /**
     * Sends the client's request.
     *
     * @param waiting null in the background, where it asks for the whole response
     */
    void start(Interception client, @Nullable Owner waiting, @Nullable StoredResponse refreshed) {
        owner = waiting;
        fetch = client.newFetch(this);
        if (waiting == null) {
            Conditions.removeAll(fetch.head());
        }
        storage.open(fetch.head(), refreshed);
        Timing usual = timing(refreshed);
        // Another worker may just have replaced and freed it. The newer response then covers an error.
        boolean covered = refreshed != null && refreshed.coversError(config, worker.nowNanos());
        if (covered) {
            fetch.skipConnectRetry();
            worker.setDeadline(patience, usual.patienceNanos());
        }
        long retryNanos = isRetry ? RETRY_INTERVAL_NANOS : usual.retryNanos();
        // A retry is pointless just before the stale response is served.
        if (!covered || retryNanos + RETRY_INTERVAL_NANOS < usual.patienceNanos()) {
            worker.setDeadline(stall, retryNanos);
        }
        client.start(fetch, waiting != null);
        if (covered && fetch.queuedByOverload()) {
            worker.setDeadline(queueLimit, MAX_QUEUED_NANOS);
        }
    }

    /** Fetches or refreshes a response without a client. HEAD brings no body, so no other request joins it. */
    void startInBackground(Interception client, @Nullable StoredResponse stale) {
        if (!tryRunInBackground(stale)) {
            return;
        }
        if (client.forwarded().method() == Method.GET && !fills.tryOffer(key, this, () -> true)) {
            end();
            return;
        }
        if (stale != null) {
            breaker.onRefresh(stale, worker.nowNanos());
        }
        start(client, null, stale);
        leave(null);
    }

    // ---- users

    /**
     * Adds a follower, which gets its events on any thread. Returns false if the fill is over, stuck or older than a purge,
     * or if its response has expired while it arrives.
     */
    synchronized boolean join(Consumer<FillEvent> follower, long nowNanos) {
        if (storage.outdated() || (arriving != null && arriving.response().leftNanos(config, nowNanos) <= 0)) {
            giveUp();
        }
        if (joinable) {
            users++;
            followers.add(follower);
            if (arriving != null) {
                follower.accept(new Begun(arriving.response()));
            }
        }
        return joinable;
    }

    /** A user needs it no longer. Without users it goes on only as one of the few background fills. */
    synchronized void leave(@Nullable Consumer<FillEvent> follower) {
        if (follower != null) {
            followers.remove(follower);
        }
        if (--users == 0 && !over) {
            worker.tryExecute(this::endIfUnwanted);
        }
    }

    private synchronized void withdraw() {
        joinable = false;
        fills.withdraw(key, this);
    }

    /** From now on it runs only for its present users. */
    private synchronized void giveUp() {
        withdraw();
        worthFinishing = false;
        worker.tryExecute(this::endIfUnwanted);
    }

    /** Ends the wait of its present followers. */
    private synchronized void release(FillEvent event) {
        followers.forEach(follower -> follower.accept(event));
        followers.clear();
    }

    /** Returns false if too many fills run in the background. */
    private synchronized boolean tryRunInBackground(@Nullable StoredResponse refreshed) {
        if (!inBackground && fills.background.tryAcquire()) {
            inBackground = true;
            worker.setDeadline(
                    backgroundLimit,
                    Math.max(BACKGROUND_NANOS, timing(refreshed).patienceNanos()));
        }
        return inBackground;
    }

    private void endIfUnwanted() {
        synchronized (this) {
            if (over || users > 0 || (worthFinishing && tryRunInBackground(storage.old()))) {
                return;
            }
            withdraw();
        }
        Objects.requireNonNull(fetch).cancel();
        end();
    }

    // ---- time

    private static Deadline deadline(Runnable action) {
        return new Deadline() {
            @Override
            protected void onDeadline() {
                action.run();
            }
        };
    }

    private synchronized void onBackgroundLimit() {
        if (joinable && arriving != null && arriving.response().body.length() >= 0 && extensions++ < MAX_EXTENSIONS) {
            worker.setDeadline(backgroundLimit, BACKGROUND_NANOS);
        } else {
            giveUp();
        }
    }

    /** Its followers try elsewhere. Its response is still stored if it comes. */
    private void onStalled() {
        withdraw();
        release(Delayed.STALLED);
        if (arriving != null) {
            arriving.response().body.stall();
        }
    }

    private void onQueueLimit() {
        if (Objects.requireNonNull(fetch).queuedByOverload()) {
            worker.cancelDeadline(patience);
            onOverdue();
        }
    }

    private void onOverdue() {
        noteFailure();
        overdue = true;
        withdraw();
        release(Delayed.OVERDUE);
        if (owner != null) {
            owner.onOverdue();
        }
    }

    /** A request counts once. Its final timeout may come long after the backend has recovered. */
    private void noteFailure() {
        StoredResponse stale = storage.fallback();
        if (stale != null && !overdue) {
            breaker.onFailure(stale, worker.nowNanos());
        }
    }

    // ---- the response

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
            withdraw();
            release(confirmed.stored() ? confirmed : new Unshared(304));
            end();
            return;
        }
        boolean covered = failed && storage.fallback() != null;
        Arrived stored = stores && !covered ? storage.tryStore(current.head(), head, framing) : null;
        if (stored == null) {
            pass(current, head, framing);
        } else {
            begin(stored);
            notifyOwner(stored);
        }
    }

    private synchronized void begin(Arrived stored) {
        arriving = stored;
        headNanos = worker.coarseNanos();
        worker.cancelDeadline(patience);
        worker.setDeadline(stall, Timing.PATIENCE_NANOS);
        Begun begun = new Begun(stored.response());
        followers.forEach(follower -> follower.accept(begun));
    }

    private void pass(Fetch current, ResponseHead head, BodyFraming framing) {
        boolean wholeWanted = storage.onPassed(current.head(), head, stores);
        end();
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
        Owner waiting = owner;
        owner = null;
        if (waiting != null) {
            waiting.onOwnResult(result);
        }
    }

    @Override
    public void onData(ByteBuf source, int bytes) {
        Arrived current = Objects.requireNonNull(arriving);
        StoredBody body = current.response().body;
        boolean storing = !body.overflowed();
        body.append(source, bytes);
        uncountedBytes += bytes;
        if (storing && body.overflowed()) {
            storage.onUnshared(current.backendStatus());
            giveUp();
            release(Delayed.STREAMING);
        } else if (body.length() < 0 || uncountedBytes >= PROGRESS_BYTES) {
            uncountedBytes = 0;
            worker.setDeadline(stall, Timing.PATIENCE_NANOS);
            boolean resumable = BodyResumption.suits(current.response());
            if (worker.coarseNanos() - headNanos >= (resumable ? STREAM_AFTER_NANOS : Timing.PATIENCE_NANOS)) {
                release(resumable ? current : Delayed.STREAMING);
            }
        }
    }

    @Override
    public void onFlush() {
        if (arriving != null) {
            arriving.response().body.flush();
        }
    }

    @Override
    public boolean full() {
        return arriving != null && arriving.response().body.full(resumeLater);
    }

    private void resumeLater() {
        worker.tryExecute(Objects.requireNonNull(fetch)::resume);
    }

    @Override
    public void onEnd() {
        Arrived complete = Objects.requireNonNull(arriving);
        StoredBody body = complete.response().body;
        body.finish(StoredBody.State.COMPLETE);
        if (!body.overflowed()) {
            storage.keep(complete.response());
        }
        withdraw();
        release(complete);
        Fill retry = fills.find(key);
        if (retry != null && !storage.outdated() && storage.elapsedNanos() < MAX_WAIT_NANOS) {
            retry.release(complete);
        }
        // This comes last: it gives up the reference to the body, and stops watching for purges.
        close();
    }

    @Override
    public void onFailure(Failure failure) {
        if (failure.side() != Side.DOWNSTREAM) {
            noteFailure();
        }
        Failed failed = new Failed(failure);
        end();
        release(failed);
        notifyOwner(failed);
    }

    /** Ends without a complete body of its own. */
    private void end() {
        if (arriving != null) {
            arriving.response().body.finish(StoredBody.State.BROKEN);
        }
        close();
    }

    private synchronized void close() {
        withdraw();
        over = true;
        worker.cancelDeadline(stall);
        worker.cancelDeadline(patience);
        worker.cancelDeadline(queueLimit);
        worker.cancelDeadline(backgroundLimit);
        storage.close();
        if (arriving != null) {
            arriving.response().body.release();
            arriving = null;
        }
        if (inBackground) {
            inBackground = false;
            fills.background.release();
        }
    }
}
