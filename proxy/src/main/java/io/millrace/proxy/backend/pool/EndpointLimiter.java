package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.proxy.backend.pool.EndpointSlot.State;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.EndpointLimits;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.loop.NanoClock;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Counts the slots in use at each endpoint of a pool with {@code limits}, and queues the clients that find none. A freed
 * slot passes straight to the oldest waiter that can use it, so a newcomer never overtakes one.
 *
 * <p>It outlives reloads with the pool's name and counts by address, so old and new versions of the pool share the limit.
 *
 * <p>Threading: any thread. Its monitor also guards the shared fields of each {@link EndpointSlot}. Pools without limits
 * never take it on the data path.
 */
@NullMarked
public final class EndpointLimiter {

    /** Results of {@link #findFree}: all usable endpoints are at their limit; no endpoint is usable. */
    private static final int ALL_FULL = -1;

    private static final int NONE_USABLE = -2;

    private static final Comparator<EndpointSlot> OLDEST_FIRST = Comparator.comparingLong(slot -> slot.sequence);

    /** Only endpoints with a slot in use have an entry. */
    private final Map<InetSocketAddress, Integer> inUse = new HashMap<>();

    /** Waiters that take any endpoint. */
    private final TreeSet<EndpointSlot> unpinned = new TreeSet<>(OLDEST_FIRST);

    /** Waiters for one endpoint, such as sticky clients. No set is empty. */
    private final Map<InetSocketAddress, TreeSet<EndpointSlot>> pinned = new HashMap<>();

    private @Nullable Pool current;
    private int waiting;
    private long enqueued;
    private final long[] shed = new long[Priority.values().length];
    private long spilled;

    /** How many requests {@code overload} has turned away. */
    public synchronized long shed(Priority priority) {
        return shed[priority.ordinal()];
    }

    /** How many requests have gone to a later tier because the active one was full. */
    public synchronized long spilled() {
        return spilled;
    }

    /** How many wait now. */
    public synchronized int waiting() {
        return waiting;
    }

    /** How many requests and connections have had to wait. */
    public synchronized long enqueued() {
        return enqueued;
    }

    synchronized @Nullable Pool activePool() {
        return current;
    }

    /** The active version of the pool, or its routing, has changed: serves or redirects the waiters accordingly. */
    public synchronized void follow(Pool pool) {
        current = pool;
        List<InetSocketAddress> addresses = List.copyOf(pinned.keySet());
        for (TreeSet<EndpointSlot> waiters : List.copyOf(pinned.values())) {
            for (EndpointSlot slot : List.copyOf(waiters)) {
                if (!pool.keeps(Objects.requireNonNull(slot.pinnedTo))) {
                    wake(slot, null);
                }
            }
        }
        addresses.forEach(address -> servePinned(address, oldestUnpinned()));
        serveUnpinned();
        addresses.forEach(address -> servePinned(address, Long.MAX_VALUE));
    }

    /** Takes a slot at {@code preferred}, or else at another endpoint with room. Returns null if the client must wait. */
    synchronized @Nullable Endpoint acquireAny(EndpointSlot slot, Pool pool, Endpoint preferred) {
        adoptFirst(pool);
        // A connect backoff ends without an event, and the room that this makes belongs to those who wait.
        serveUnpinned();
        if (hasRoom(preferred.address())) {
            return hold(slot, preferred);
        }
        int place = findFree(pool, slot.tried);
        if (place >= 0) {
            return hold(slot, pool.endpoints().get(place));
        }
        enqueue(slot, place == ALL_FULL ? null : preferred);
        // The caller's version of the pool may lack an endpoint that a reload has just added.
        serveUnpinned();
        return null;
    }

    /** Takes a slot at {@code endpoint} and no other. Returns false if the client must wait. */
    synchronized boolean acquire(EndpointSlot slot, Pool pool, Endpoint endpoint) {
        adoptFirst(pool);
        if (!hasRoom(endpoint.address())) {
            enqueue(slot, endpoint);
            return false;
        }
        hold(slot, endpoint);
        return true;
    }

    /** Takes a slot even above the limit, for a connection that is already open. */
    synchronized void occupy(EndpointSlot slot, Pool pool, Endpoint endpoint) {
        adoptFirst(pool);
        hold(slot, endpoint);
    }

    /** Gives up the slot or the place in the queue, whichever {@code slot} has. */
    synchronized void release(EndpointSlot slot) {
        if (slot.state == State.QUEUED) {
            dequeue(slot);
        }
        Endpoint held = slot.held;
        slot.held = null;
        slot.state = State.IDLE;
        if (held == null) {
            return;
        }
        InetSocketAddress address = held.address();
        inUse.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
        if (waiting > 0) {
            servePinned(address, oldestUnpinned());
            serveUnpinned();
            servePinned(address, Long.MAX_VALUE);
        }
    }

    /** Ends a wait that has lasted too long. Returns false if {@code slot} has been woken in the meantime. */
    synchronized boolean tryExpire(EndpointSlot slot) {
        if (slot.state != State.QUEUED) {
            return false;
        }
        release(slot);
        return true;
    }

    /** Lets the worker of {@code slot} take over from {@link #wake}. Returns false if the client has left since. */
    synchronized boolean tryResume(EndpointSlot slot) {
        if (slot.state != State.WOKEN) {
            return false;
        }
        slot.state = State.IDLE;
        return true;
    }

    private void adoptFirst(Pool pool) {
        if (current == null) {
            current = pool;
        }
    }

    private Pool current() {
        return Objects.requireNonNull(current);
    }

    private int inUse(InetSocketAddress address) {
        return inUse.getOrDefault(address, 0);
    }

    private boolean hasRoom(InetSocketAddress address) {
        EndpointLimits limits = current().config().connections().limits();
        return limits == null || inUse(address) < limits.perEndpoint();
    }

    private Endpoint hold(EndpointSlot slot, Endpoint endpoint) {
        inUse.merge(endpoint.address(), 1, Integer::sum);
        slot.held = endpoint;
        return endpoint;
    }

    /**
     * The place of the least loaded endpoint with room. A spare tier counts only if no endpoint before it is usable: being
     * full is no reason to fail over.
     */
    private int findFree(Pool pool, @Nullable List<Endpoint> tried) {
        Lanes lanes = pool.lanes();
        boolean inFileOrder = pool.config().balance() == Balance.FIRST_AVAILABLE;
        long nowNanos = NanoClock.now();
        int best = NONE_USABLE;
        double bestLoad = Double.MAX_VALUE;
        for (int index = 0; index < lanes.count(); index++) {
            Lane lane = lanes.lane(index);
            if (best >= 0 || (best == ALL_FULL && lane.share() == 0)) {
                break;
            }
            for (int i = 0; i < lane.members().length; i++) {
                Endpoint endpoint = pool.endpoints().get(lane.members()[i]);
                if (endpoint.passOver().passedOver(nowNanos) || (tried != null && tried.contains(endpoint))) {
                    continue;
                }
                double load = inFileOrder ? i : (inUse(endpoint.address()) + 1.0) / lane.weights()[i];
                if (!hasRoom(endpoint.address())) {
                    best = Math.max(best, ALL_FULL);
                } else if (load < bestLoad) {
                    best = lane.members()[i];
                    bestLoad = load;
                }
            }
        }
        return best;
    }

    private long oldestUnpinned() {
        return unpinned.isEmpty() ? Long.MAX_VALUE : unpinned.first().sequence;
    }

    private void servePinned(InetSocketAddress address, long olderThan) {
        TreeSet<EndpointSlot> waiters = pinned.get(address);
        while (waiters != null && !waiters.isEmpty() && waiters.first().sequence < olderThan && hasRoom(address)) {
            wake(waiters.first(), waiters.first().pinnedTo);
        }
    }

    /* A waiter for which nothing is usable is woken without a slot: it fails, or waits for a restart, as any client does. */
    private void serveUnpinned() {
        EndpointSlot slot = unpinned.isEmpty() ? null : unpinned.first();
        while (slot != null) {
            int place = current().limited() ? findFree(current(), slot.tried) : NONE_USABLE;
            if (place != ALL_FULL) {
                wake(slot, place >= 0 ? current().endpoints().get(place) : null);
            } else if (slot.tried == null) {
                return;
            }
            slot = unpinned.higher(slot);
        }
    }

    /* A client that returns to the queue after a failed attempt keeps its sequence number, and so its place. */
    private void enqueue(EndpointSlot slot, @Nullable Endpoint pinnedTo) {
        EndpointLimits limits = current().config().connections().limits();
        if (limits == null || !slot.mayWait() || waiting >= limits.queue()) {
            slot.rejected = true;
            return;
        }
        if (slot.sequence == 0) {
            slot.sequence = ++enqueued;
        }
        waiting++;
        slot.state = State.QUEUED;
        slot.pinnedTo = pinnedTo;
        if (pinnedTo == null) {
            unpinned.add(slot);
        } else {
            pinned.computeIfAbsent(pinnedTo.address(), address -> new TreeSet<>(OLDEST_FIRST))
                    .add(slot);
        }
        slot.onEnqueued(limits.queueTimeout().toNanos());
    }

    private void dequeue(EndpointSlot slot) {
        waiting--;
        if (slot.pinnedTo == null) {
            unpinned.remove(slot);
        } else {
            pinned.computeIfPresent(slot.pinnedTo.address(), (address, waiters) -> {
                waiters.remove(slot);
                return waiters.isEmpty() ? null : waiters;
            });
        }
    }

    private void wake(EndpointSlot slot, @Nullable Endpoint granted) {
        dequeue(slot);
        if (granted != null) {
            hold(slot, granted);
        }
        slot.state = State.WOKEN;
        slot.resumeOnWorker(current());
    }
}
