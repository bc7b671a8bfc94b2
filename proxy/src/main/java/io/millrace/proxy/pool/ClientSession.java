package io.millrace.proxy.pool;

import io.millrace.proxy.loop.Deadline;
import io.millrace.proxy.loop.Worker;
import io.millrace.proxy.session.SessionSeat;
import io.millrace.proxy.upstream.Endpoint;
import io.millrace.sessionsync.key.KeyKind;
import java.util.List;

/**
 * The session by which one client stays with its endpoint: found or made when a request, connection or flow begins, and used now and then
 * as long as that lasts, so that it does not expire meanwhile.
 *
 * <p>Threading: its worker. Limits: reused from {@link #begin} to {@link #begin}; allocates nothing.
 */
public final class ClientSession extends Deadline {

    /*
     *   begin ──session──> its endpoint can be used ──────────────────────────> goes there
     *     │                   └──cannot──> rebind: another one, bound to that from now on; fail: none
     *     └──none──> any endpoint, bound to that; or to the one that another connection of the client was quicker to be bound to
     *
     * A client that was bound only now has nothing yet at its endpoint: if that cannot be reached it goes elsewhere, whatever the
     * pool says of clients whose endpoint is down.
     */
    private static final long NONE = 0;

    private final Worker worker;
    private Pool pool;
    private TableAffinity table;
    private SessionSeat seat;
    private KeyKind kind;
    private long key;

    /** The endpoint that the session had when it was found, as sessions call it. */
    private long found;

    /** The endpoint that the client is bound to by now. */
    private long bound;

    private AffinityOutcome outcome;

    public ClientSession(Worker worker) {
        this.worker = worker;
    }

    /** Looks for the session of the client that is recognised by {@code newKey}. */
    public void begin(Pool of, TableAffinity by, KeyKind newKind, long newKey, long nowNanos) {
        beginUnrecognised(of, by);
        kind = newKind;
        key = newKey;
        found = seat.endpoint(kind, key, nowNanos);
        if (found != NONE) {
            bound(found);
            if (table.placeOf(found) < 0) {
                pool.counters().affinity().ignored().increment();
                outcome = AffinityOutcome.IGNORED;
            }
        }
    }

    /** Begins for a client that has nothing to be recognised by yet. */
    public void beginUnrecognised(Pool of, TableAffinity by) {
        pool = of;
        table = by;
        seat = by.seat(worker);
        kind = null;
        found = NONE;
        bound = NONE;
        outcome = null;
    }

    /** The endpoint for the client, which is bound to it from now on; null when there is none. Arguments: {@link Pool#pickOrNull}. */
    public Endpoint pickOrNull(List<Endpoint> tried, long hashKey, long nowNanos) {
        Endpoint picked = chooseOrNull(tried, hashKey, nowNanos);
        return picked == null || kind == null ? picked : bind(picked, nowNanos);
    }

    /** As {@link #pickOrNull}, but binds nobody: {@link #settle} may follow. */
    public Endpoint chooseOrNull(List<Endpoint> tried, long hashKey, long nowNanos) {
        int place = found == NONE ? -1 : table.placeOf(found);
        if (place < 0) {
            return pool.pickOrNull(worker, tried, hashKey, nowNanos);
        }
        Endpoint picked = pool.pickBoundOrNull(worker, place, tried, hashKey, nowNanos);
        outcome = pool.isAt(place, picked) ? AffinityOutcome.KEPT : AffinityOutcome.UNUSABLE;
        return picked;
    }

    private Endpoint bind(Endpoint picked, long nowNanos) {
        long name = name(picked);
        if (name == bound) {
            return picked;
        }
        given();
        Endpoint first = bound == NONE ? bindFirstOrNull(picked, name, nowNanos) : null;
        if (first != null) {
            return first;
        }
        seat.rebind(kind, key, name, nowNanos);
        bound(name);
        return picked;
    }

    /* Null when another connection was quicker, to an endpoint that cannot be used. */
    private Endpoint bindFirstOrNull(Endpoint picked, long name, long nowNanos) {
        bound(seat.bind(kind, key, name, nowNanos));
        if (bound == name) {
            return picked;
        }
        int place = table.placeOf(bound);
        return place < 0 ? null : pool.keptOrNull(worker, place, nowNanos);
    }

    private long name(Endpoint endpoint) {
        return table.nameOf(pool.placeOf(endpoint));
    }

    private void given() {
        pool.counters().affinity().given().increment();
        if (outcome == null) {
            outcome = AffinityOutcome.GIVEN;
        }
    }

    /** An answer of {@code endpoint} says that its client is recognised by the hash {@code newKey} from now on. */
    public void learn(long newKey, Endpoint endpoint, long nowNanos) {
        kind = KeyKind.HASH64;
        key = newKey;
        settle(endpoint, nowNanos);
    }

    /** The client is at {@code endpoint}, whatever was known of it. */
    public void settle(Endpoint endpoint, long nowNanos) {
        assign(endpoint, nowNanos);
        keepInUse();
    }

    /**
     * As {@link #settle}, for a client that may be forged: a new session is not kept in use, so it is among the first to leave a full table.
     *
     * @return false, and nothing is done, when the table has had too many of these within a second
     */
    public boolean trySettleTentatively(Endpoint endpoint, long nowNanos) {
        boolean admitted = bound == name(endpoint) || table.tryAdmitTentative(nowNanos);
        if (admitted) {
            assign(endpoint, nowNanos);
        }
        return admitted;
    }

    private void assign(Endpoint endpoint, long nowNanos) {
        bound = name(endpoint);
        if (seat.endpoint(kind, key, nowNanos) != bound) {
            seat.rebind(kind, key, bound, nowNanos);
            given();
        }
    }

    private void bound(long endpoint) {
        bound = endpoint;
        keepInUse();
    }

    /** Uses the session now, and now and then until {@link #end}; it stays as it is should somebody else have moved it. */
    public void prolong() {
        long nowNanos = worker.nowNanos();
        if (seat.endpoint(kind, key, nowNanos) == NONE && mayBeginAgain()) {
            seat.bind(kind, key, bound, nowNanos);
        }
        keepInUse();
    }

    private void keepInUse() {
        worker.setDeadline(this, table.useNanos());
    }

    /** What has become of it so far; null for nothing. */
    public AffinityOutcome outcomeOrNull() {
        return outcome;
    }

    /** Nothing goes on under it any more. */
    public void end() {
        worker.cancelDeadline(this);
    }

    @Override
    protected void onDeadline() {
        prolong();
    }

    /* A full table may have lost the session, but it may also have lived its time, or its endpoint may have left the pool. */
    private boolean mayBeginAgain() {
        int place = table.placeOf(bound);
        return !table.endsWhatLasts()
                && place >= 0
                && !pool.endpoints().get(place).retired();
    }
}
