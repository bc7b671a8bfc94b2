package io.millrace.proxy.backend.pool;

import io.millrace.proxy.backend.session.SessionSeat;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.sessionsync.key.KeyKind;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The session by which one client stays with its endpoint: found or made when a request, connection or flow begins, and used now and then
 * as long as that lasts, so that it does not expire meanwhile.
 *
 * <p>Threading: its worker. Limits: reused from {@link #begin} to {@link #begin}. It allocates nothing for a
 * client that stays with its endpoint; a binding, a move and each proposal for one allocate a cache entry.
 */
public class ClientSession extends Deadline {

    /*
     *   begin ──session──> its endpoint can be used ──────────────────────────> goes there
     *     │                   └──cannot──> rebind: another one, bound to that once it accepts the client; fail: none
     *     └──none──> any endpoint, bound to that; or to the one that another connection of the client was quicker to be bound to
     *
     * A client that was bound only now has nothing yet at its endpoint: if that cannot be reached it goes elsewhere, whatever the
     * pool says of clients whose endpoint is down.
     */
    private static final long NONE = 0;

    /** Well within the second for which a proposal stands. */
    private static final long RENEWAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    protected final Worker worker;
    private Pool pool;
    protected TableAffinity table;
    protected SessionSeat seat;
    private KeyKind kind;
    private long key;

    /** The endpoint that the session had when it was found, as sessions call it. */
    private long found;

    /** The endpoint that the client is bound to by now. */
    private long bound;

    /** Whether the client was sent to another endpoint than that of its session, which has not moved yet. */
    private boolean moving;

    /** The endpoint that the client was last sent to while {@link #moving}. */
    private long proposal;

    /** Whether another connection may have moved the session since it was looked up. */
    private boolean outdated;

    private long begunNanos;
    private AffinityOutcome outcome;

    public ClientSession(Worker worker) {
        this.worker = worker;
    }

    /** Looks for the session of the client that is recognised by {@code newKey}. */
    public void begin(Pool of, TableAffinity by, KeyKind newKind, long newKey, long nowNanos) {
        beginUnrecognised(of, by);
        kind = newKind;
        key = newKey;
        begunNanos = nowNanos;
        lookUp(nowNanos);
    }

    /** Continues with the pool's next version. Returns false if that version recognises clients in another way. */
    public boolean moveTo(Pool next) {
        if (!(next.affinityOrNull() instanceof TableAffinity by)
                || by.on() != table.on()
                || !Arrays.equals(by.name(), table.name())) {
            return false;
        }
        pool = next;
        table = by;
        seat = by.seat(worker);
        outdated = true;
        return true;
    }

    /** A binding that this search has already used does not count as found, so a new client may still go elsewhere. */
    private void lookUp(long nowNanos) {
        long stored = seat.endpoint(kind, key, nowNanos);
        if (stored != NONE && stored != bound) {
            found = stored;
            moving = false;
            proposal = NONE;
            bound(stored);
        }
        if (found != NONE && outcome != AffinityOutcome.IGNORED && ownOrNull() == null) {
            pool.counters().affinity().ignored().increment();
            outcome = AffinityOutcome.IGNORED;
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
        moving = false;
        proposal = NONE;
        outdated = false;
        outcome = null;
    }

    /**
     * The endpoint for the client; null when there is none. A new client is bound to it at once, and one that has a session by
     * {@link #accepted}. Arguments: {@link Pool#pickOrNull}.
     */
    public Endpoint pickOrNull(List<Endpoint> tried, long hashKey, long nowNanos) {
        Endpoint picked = chooseOrNull(tried, hashKey, nowNanos);
        if (picked == null || kind == null) {
            return picked;
        }
        if (found == NONE) {
            return bind(picked, nowNanos);
        }
        if (!moving) {
            return picked;
        }
        Endpoint target = agreeOnTarget(picked, tried, nowNanos);
        proposal = name(target);
        renewLater();
        return target;
    }

    /** As {@link #pickOrNull}, but binds nobody: {@link #settle} may follow. */
    public Endpoint chooseOrNull(List<Endpoint> tried, long hashKey, long nowNanos) {
        if (outdated && kind != null) {
            lookUp(nowNanos);
        }
        outdated = true;
        Endpoint own = ownOrNull();
        if (own == null) {
            moving = found != NONE;
            return pool.pickOrNull(worker, tried, hashKey, nowNanos);
        }
        Endpoint picked = pool.pickBoundOrNull(worker, own, tried, hashKey, nowNanos);
        moving = picked != own;
        outcome = moving ? AffinityOutcome.UNUSABLE : AffinityOutcome.KEPT;
        if (!moving) {
            seat.used(kind, key, found);
        }
        return picked;
    }

    /** The endpoint of the session that was found; null for none, and if the pool does not have it. */
    public Endpoint ownOrNull() {
        return found == NONE ? null : table.endpointOrNull(found);
    }

    /** Sends the concurrent connections of a client to one endpoint while its session has not moved yet. */
    private Endpoint agreeOnTarget(Endpoint picked, List<Endpoint> tried, long nowNanos) {
        long name = name(picked);
        long proposed = seat.propose(kind, key, name, NONE, nowNanos);
        if (proposed == name) {
            return picked;
        }
        Endpoint other = table.endpointOrNull(proposed);
        boolean untried = other != null && (tried == null || !tried.contains(other));
        Endpoint target = untried ? pool.keptOrNull(worker, other, nowNanos) : null;
        if (target != null) {
            return target;
        }
        seat.propose(kind, key, name, proposed, nowNanos);
        return picked;
    }

    private void renewLater() {
        worker.setDeadline(this, Math.min(RENEWAL_NANOS, table.useNanos()));
    }

    /** Whether the session with the key {@code candidate} is this one, and waits for {@link #accepted} to move. */
    public boolean moving(long candidate) {
        return moving && candidate == key;
    }

    /** Whether the session waits for {@link #accepted} to move. */
    public boolean moving() {
        return moving;
    }

    /**
     * {@code endpoint} has accepted the client, so the session moves there if it is {@link #moving}. It stays if another connection
     * has moved it first, or if this node was cut off meanwhile: the client may have gone on through another node.
     */
    public void accepted(Endpoint endpoint) {
        if (!moving || pool.live().cutOffSince(worker, begunNanos)) {
            return;
        }
        moving = false;
        long nowNanos = worker.nowNanos();
        long name = name(endpoint);
        long current = seat.endpoint(kind, key, nowNanos);
        if (current != name && (current == found || current == NONE)) {
            seat.rebind(kind, key, name, nowNanos);
            given();
        }
        bound = name;
    }

    private Endpoint bind(Endpoint picked, long nowNanos) {
        long name = name(picked);
        if (name == bound || (bound != NONE && pool.live().cutOffSince(worker, begunNanos))) {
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
        Endpoint first = table.endpointOrNull(bound);
        return first == null ? null : pool.keptOrNull(worker, first, nowNanos);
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
        if (moving(newKey)) {
            accepted(endpoint);
            return;
        }
        moving = false;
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

    /** The session that it keeps in use; null for none. */
    public StickySession inUseOrNull() {
        return kind == null || bound == NONE ? null : new StickySession(table.on(), kind, key, bound);
    }

    /** Keeps a session in use that another process has begun. Returns null if the pool has no table for it. */
    public static ClientSession resumeOrNull(Worker worker, Pool pool, StickySession sticky) {
        if (!(pool.affinityOrNull() instanceof TableAffinity table) || table.on() != sticky.on()) {
            return null;
        }
        ClientSession session = new ClientSession(worker);
        session.beginUnrecognised(pool, table);
        session.kind = sticky.kind();
        session.key = sticky.key();
        session.bound = sticky.endpoint();
        session.prolong();
        return session;
    }

    /** Whether the client has a key, with or without a session. */
    public boolean recognized() {
        return kind != null;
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
        if (moving && proposal != NONE && !pool.live().cutOffSince(worker, begunNanos)) {
            seat.propose(kind, key, proposal, NONE, worker.nowNanos());
            renewLater();
        }
    }

    /* A full table may have lost the session, but it may also have lived its time, or its endpoint may have left the pool. */
    private boolean mayBeginAgain() {
        Endpoint endpoint = table.endpointOrNull(bound);
        return !table.endsWhatLasts() && endpoint != null && !endpoint.retired();
    }
}
