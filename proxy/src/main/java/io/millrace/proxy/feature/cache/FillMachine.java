package io.millrace.proxy.feature.cache;

import io.millrace.proxy.feature.cache.FillEvent.Arrived;
import io.millrace.proxy.feature.cache.FillEvent.Begun;
import io.millrace.proxy.feature.cache.FillEvent.Delayed;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a {@link Fill}: which requests for its key follow it, what they get, and how long it runs. Time is
 * an input, and the subclass supplies timers, tasks and I/O.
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
abstract class FillMachine {
    /** A fill only moves down this list. */
    enum State {
        JOINABLE,
        /** It takes no more followers, but its response is still worth storing. */
        WITHDRAWN,
        /** It ends with its last user. */
        EXPENDABLE,
        OVER
    }

    enum Role {
        FIRST,
        /** Its owner has waited for a stalled fill, and so have its followers. */
        RETRY,
        /** Another fill stores this response. A copy for each client would evict other entries. */
        UNSTORED
    }

    enum Timer {
        STALL,
        OVERDUE,
        QUEUE,
        BACKGROUND
    }

    /** A request that waits for another's fill. It gets each event in a task on its own worker. */
    interface Follower {
        boolean tryExecute(Runnable task);

        void onEvent(FillEvent event);
    }

    /** The longest wait of a follower, beyond the page's usual time. */
    static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Followers stream a body of known length that still arrives this long after its head. */
    private static final long STREAM_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long RETRY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A body of known length has stalled if less than this arrives in {@link Timing#PATIENCE_NANOS}. */
    private static final int PROGRESS_BYTES = 8 * 1024;

    /** How long it runs without clients, unless the page is known to need more. */
    private static final long BACKGROUND_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** How many such periods a body of known length gets if it has never stalled. */
    private static final int MAX_BACKGROUND_PERIODS = 10;

    final FillStorage storage;
    final Role role;
    private final Fills fills;
    private final Fills.Key key;
    private long headNanos;
    private int uncountedBytes;
    /** Above 0, it holds one of the permits of {@link Fills#background}. */
    private int backgroundPeriods;

    // Guarded by this.
    private final List<Follower> followers = new ArrayList<>(0);
    private State state;
    /** Its creator, and the followers that wait or read its body. */
    private int users = 1;
    /** The response whose body is arriving. Only the fill's worker writes it. */
    private @Nullable Arrived arriving;

    FillMachine(FillStorage storage, Fills.Key key, Role role) {
        this.storage = storage;
        this.fills = storage.store.fills;
        this.key = key;
        this.role = role;
        this.state = role == Role.UNSTORED ? State.EXPENDABLE : State.JOINABLE;
    }

    abstract void setTimer(Timer timer, long delayNanos);

    abstract void cancelTimer(Timer timer);

    /** Runs a task on the fill's worker. Called on any worker. */
    abstract void execute(Runnable task);

    abstract void cancelRequest();

    /**
     * Lets later requests find it. Returns false if the key has a fill, or the store has changed since it was seen. That
     * check holds the key's lock, and a fill stores its response before it is withdrawn, so no response is missed.
     */
    boolean tryOffer(List<StoredResponse> seen) {
        return equals(fills.joinable.computeIfAbsent(key, unused -> seen.equals(storage.variants()) ? this : null));
    }

    /** The request is about to be sent. Returns whether a stale response may replace an error. */
    boolean onStart(@Nullable StoredResponse refreshed, long nowNanos) {
        Timing usual = timing(refreshed);
        // Another worker may just have replaced and freed it. The newer response then covers an error.
        boolean covered = refreshed != null && refreshed.coversError(storage.config, nowNanos);
        if (covered) {
            setTimer(Timer.OVERDUE, usual.patienceNanos());
        }
        long retryNanos = role == Role.RETRY ? RETRY_INTERVAL_NANOS : usual.retryNanos();
        // A retry is pointless just before the stale response is served.
        if (!covered || retryNanos + RETRY_INTERVAL_NANOS < usual.patienceNanos()) {
            setTimer(Timer.STALL, retryNanos);
        }
        return covered;
    }

    private static Timing timing(@Nullable StoredResponse refreshed) {
        return refreshed == null ? Timing.UNKNOWN : refreshed.timing;
    }

    /** Returns false if the fill is over, stuck or older than a purge, or if its response has expired while it arrives. */
    synchronized boolean join(Follower follower, long nowNanos) {
        if (storage.outdated() || (arriving != null && arriving.response().leftNanos(storage.config, nowNanos) <= 0)) {
            advance(State.EXPENDABLE);
        } else if (state == State.JOINABLE) {
            users++;
            followers.add(follower);
            if (arriving != null) {
                new Begun(arriving.response()).sendTo(follower);
            }
        }
        return state == State.JOINABLE;
    }

    /** A follower, or with null its creator, needs it no longer. Without users it goes on only in the background. */
    synchronized void leave(@Nullable Follower follower) {
        followers.remove(follower);
        if (--users == 0 && state != State.OVER) {
            execute(this::endIfUnwanted);
        }
    }

    synchronized void advance(State next) {
        if (next.compareTo(state) > 0) {
            state = next;
            fills.joinable.remove(key, this);
            if (next == State.EXPENDABLE) {
                execute(this::endIfUnwanted);
            }
        }
    }

    /** Ends the wait of its present followers. */
    synchronized void release(FillEvent event) {
        followers.forEach(event::sendTo);
        followers.clear();
    }

    /** Returns false if too many fills run in the background. */
    boolean tryRunInBackground(@Nullable StoredResponse refreshed) {
        if (backgroundPeriods == 0 && fills.background.tryAcquire()) {
            backgroundPeriods = 1;
            setTimer(
                    Timer.BACKGROUND,
                    Math.max(BACKGROUND_NANOS, timing(refreshed).patienceNanos()));
        }
        return backgroundPeriods > 0;
    }

    private synchronized void endIfUnwanted() {
        if (users == 0 && state != State.OVER && (state == State.EXPENDABLE || !tryRunInBackground(storage.old()))) {
            cancelRequest();
            abort();
        }
    }

    synchronized void onTimer(Timer timer) {
        StoredBody body = body();
        switch (timer) {
            case STALL -> {
                advance(State.WITHDRAWN);
                release(Delayed.STALLED);
                if (body != null) {
                    body.stall();
                }
            }
            case OVERDUE, QUEUE -> {
                cancelTimer(Timer.OVERDUE);
                advance(State.WITHDRAWN);
                release(Delayed.OVERDUE);
            }
            case BACKGROUND -> {
                boolean moves = state == State.JOINABLE && body != null && body.length() >= 0;
                if (moves && backgroundPeriods++ < MAX_BACKGROUND_PERIODS) {
                    setTimer(Timer.BACKGROUND, BACKGROUND_NANOS);
                } else {
                    advance(State.EXPENDABLE);
                }
            }
        }
    }

    /** Null unless a body is arriving. */
    @Nullable
    StoredBody body() {
        return arriving == null ? null : arriving.response().body;
    }

    /** The head of a response that will be stored has arrived. */
    synchronized void onBegun(Arrived stored, long nowNanos) {
        arriving = stored;
        headNanos = nowNanos;
        cancelTimer(Timer.OVERDUE);
        setTimer(Timer.STALL, Timing.PATIENCE_NANOS);
        followers.forEach(new Begun(stored.response())::sendTo);
    }

    void onBody(ByteBuf source, int bytes, long nowNanos) {
        Arrived current = Objects.requireNonNull(arriving);
        StoredBody body = current.response().body;
        boolean storing = !body.overflowed();
        body.append(source, bytes);
        uncountedBytes += bytes;
        if (storing && body.overflowed()) {
            storage.onUnshared(current.backendStatus());
            advance(State.EXPENDABLE);
            release(Delayed.STREAMING);
        } else if (body.length() < 0 || uncountedBytes >= PROGRESS_BYTES) {
            uncountedBytes = 0;
            setTimer(Timer.STALL, Timing.PATIENCE_NANOS);
            boolean resumable = BodyResumption.suits(current.response());
            if (nowNanos - headNanos >= (resumable ? STREAM_AFTER_NANOS : Timing.PATIENCE_NANOS)) {
                release(resumable ? current : Delayed.STREAMING);
            }
        }
    }

    /** The body is complete. */
    public void onEnd() {
        Arrived complete = Objects.requireNonNull(arriving);
        complete.response().body.finish(StoredBody.State.COMPLETE);
        onComplete(complete);
    }

    /** Takes a whole response, or one that a 304 has confirmed. It also serves those that follow a retry by now. */
    void onComplete(Arrived complete) {
        boolean shared = complete.stored() && !complete.response().body.overflowed();
        if (shared) {
            storage.keep(complete.response());
        }
        advance(State.WITHDRAWN);
        release(shared ? complete : new FillEvent.Unshared(complete.backendStatus()));
        FillMachine retry = fills.find(key);
        if (shared && retry != null && storage.elapsedNanos() < MAX_WAIT_NANOS) {
            // Without the lock, a request could join between a purge and the release.
            synchronized (retry) {
                if (!storage.outdated()) {
                    retry.release(complete);
                }
            }
        }
        // This comes last: it gives up the reference to the body, and stops watching for purges.
        close();
    }

    /** Ends without a complete body of its own. */
    void abort() {
        if (arriving != null) {
            arriving.response().body.finish(StoredBody.State.BROKEN);
        }
        close();
    }

    private synchronized void close() {
        advance(State.OVER);
        EnumSet.allOf(Timer.class).forEach(this::cancelTimer);
        storage.close();
        if (arriving != null) {
            arriving.response().body.release();
            arriving = null;
        }
        if (backgroundPeriods > 0) {
            backgroundPeriods = 0;
            fills.background.release();
        }
    }
}
