package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.healthcheck.slow.PoolSampler;
import io.millrace.proxy.backend.overload.LearnedLimit;
import io.millrace.proxy.backend.pool.EndpointSlot.State;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Balance;
import io.millrace.proxy.config.EndpointLimits;
import io.millrace.proxy.config.Priority;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Counts the slots in use at each endpoint of a pool with {@code limits} or an enforced {@link LearnedLimit}, and queues the clients
 * that find none. A freed slot passes straight to the first waiter in the {@link WaitQueue} that can use it.
 *
 * <p>It belongs to the {@link LivePool} and counts by address, so old and new versions of the pool share the limit.
 *
 * <p>Threading: any thread. Its monitor also guards the shared fields of each {@link EndpointSlot}, and is taken before that of a
 * learned limit. Pools without either limit never take it on the data path. Without {@code overload}, neither does a
 * client that finds room while nobody waits.
 */
@NullMarked
public final class EndpointLimiter {

    /** Results of {@link #findFree}: all usable endpoints are at their limit; no endpoint is usable. */
    private static final int ALL_FULL = -1;

    private static final int NONE_USABLE = -2;

    /** The size of the queue in a pool without {@code limits}. */
    private static final int DEFAULT_QUEUE = 10_000;

    /** The least that a request waits before it is shed, and before its leaving says anything about the queue. */
    private static final long SHORT_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long ENGAGED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final SlotCounts inUse = new SlotCounts();

    private final WaitQueue queue = new WaitQueue();

    private volatile boolean engaged;
    private long engagedNanos;

    /** When a waiter last had all endpoints searched for room. */
    private long reviewedNanos;

    /** The time of the call that holds the monitor. */
    private long nowNanos;

    private volatile @Nullable Pool current;
    private long enqueued;
    private final Map<Priority, Long> shed = new EnumMap<>(Priority.class);
    private long spilled;

    /** How many requests {@code overload} has turned away. */
    public synchronized long shed(Priority priority) {
        return shed.getOrDefault(priority, 0L);
    }

    /** How many requests have gone to a later tier because the active one was full. */
    public synchronized long spilled() {
        return spilled;
    }

    /** How many wait now. */
    public synchronized int waiting() {
        return queue.size();
    }

    /** How many requests and connections have had to wait. */
    public synchronized long enqueued() {
        return enqueued;
    }

    /** Whether an endpoint has had a learned limit lately, so that HTTP requests need a slot. It takes no lock. */
    public boolean engaged() {
        return engaged;
    }

    synchronized void engage(long atNanos) {
        engagedNanos = atNanos;
        engaged = true;
    }

    /** The active version of the pool, or its routing, has changed: serves or redirects the waiters accordingly. */
    synchronized void follow(Pool pool, long atNanos) {
        if (pool != current) {
            inUse.removeUnused();
        }
        current = pool;
        nowNanos = atNanos;
        for (EndpointSlot slot : queue.allPinned()) {
            if (!pool.keeps(Objects.requireNonNull(slot.pinnedTo))
                    || !pool.ref().equals(slot.pickedFrom)) {
                wake(slot, null);
            }
        }
        List<InetSocketAddress> addresses = queue.retainAwaited();
        addresses.forEach(address -> servePinned(address, true));
        serveUnpinned();
        addresses.forEach(address -> servePinned(address, false));
    }

    /** Has every waiter pick again, so that it finds its pool and rules in a new configuration. It keeps its place. */
    synchronized void wakeAll() {
        queue.all().forEach(slot -> wake(slot, null));
    }

    /** Takes a slot without the monitor. Returns false if the decision needs it. */
    boolean tryAcquireUnlocked(EndpointSlot slot, Pool pool, Endpoint endpoint) {
        EndpointLimits limits =
                pool.equals(current) ? pool.config().connections().limits() : null;
        if (limits == null || needsMonitor(slot) || !inUse.tryAcquire(endpoint.address(), limits.perEndpoint())) {
            return false;
        }
        slot.preferred = endpoint;
        slot.held = endpoint;
        return true;
    }

    /** The same for the release of a slot whose client does not wait. */
    boolean tryReleaseUnlocked(EndpointSlot slot) {
        if (needsMonitor(slot)
                || !inUse.tryRelease(Objects.requireNonNull(slot.held).address())) {
            return false;
        }
        slot.held = null;
        return true;
    }

    private boolean needsMonitor(EndpointSlot slot) {
        return slot.isRequest() || engaged || queue.size() > 0;
    }

    /** Takes a slot at {@code preferred}, or else at another endpoint with room. Returns null if the client must wait. */
    synchronized @Nullable Endpoint acquireAny(EndpointSlot slot, Pool pool, Endpoint preferred) {
        arrive(slot, pool, preferred);
        if (hasRoom(slot, preferred)) {
            return hold(slot, preferred);
        }
        int place = findFree(pool, slot);
        if (place >= 0) {
            return hold(slot, pool.endpoints().get(place));
        }
        // The queue hands out the endpoints of the active configuration, which may not be this client's.
        boolean otherFile = !pool.ref().equals(current().ref());
        enqueue(slot, place == ALL_FULL && !otherFile ? null : preferred);
        if (pool != current) {
            // The caller's version of the pool may lack an endpoint that discovery has just added.
            serveUnpinned();
        }
        return null;
    }

    /** Takes a slot at {@code endpoint} and no other. Returns false if the client must wait. */
    synchronized boolean acquire(EndpointSlot slot, Pool pool, Endpoint endpoint) {
        arrive(slot, pool, endpoint);
        if (!hasRoom(slot, endpoint)) {
            enqueue(slot, endpoint);
            return false;
        }
        hold(slot, endpoint);
        return true;
    }

    /** Takes a slot even above the limit, for a connection that is already open. */
    synchronized void occupy(EndpointSlot slot, Pool pool, Endpoint endpoint) {
        arrive(slot, pool, endpoint);
        hold(slot, endpoint);
    }

    /** The response head has ended the permit of {@code slot}. */
    synchronized void onResponse(EndpointSlot slot) {
        nowNanos = slot.nowNanos();
        slot.permit = null;
        serve(Objects.requireNonNull(slot.held));
    }

    /** Gives up the slot or the place in the queue, whichever {@code slot} has. */
    synchronized void release(EndpointSlot slot) {
        nowNanos = slot.nowNanos();
        if (slot.state == State.QUEUED) {
            queue.remove(slot);
        }
        boolean unserved = slot.state == State.QUEUED || (slot.permit != null && slot.permit.abandoned());
        if (unserved && slot.waitedNanos(nowNanos) >= SHORT_WAIT_NANOS) {
            queue.lineOf(slot).onLeft(slot.waitedNanos(nowNanos), nowNanos);
        }
        Endpoint held = slot.held;
        slot.held = null;
        slot.state = State.IDLE;
        if (held == null) {
            return;
        }
        if (slot.permit != null) {
            held.learnedLimit().cancel(slot.permit);
            slot.permit = null;
        }
        inUse.add(held.address(), -1);
        serve(held);
        if (!needsMonitor(slot)) {
            inUse.thaw(held.address());
        }
    }

    /** Ends a wait that has timed out, or that is in vain because its line stands. Returns false if it goes on or has ended. */
    synchronized boolean tryExpire(EndpointSlot slot, boolean timedOut) {
        nowNanos = slot.nowNanos();
        if (slot.state == State.QUEUED && controlled(slot)) {
            if (Math.abs(nowNanos - reviewedNanos) > SHORT_WAIT_NANOS / 10 || hasRoom(slot, slot.preferred())) {
                reviewedNanos = nowNanos;
                serve(slot.preferred());
            }
            // A limit does not apply to all waiters alike, so this one may be free to go while the first is not.
            if (slot.state == State.QUEUED && current().keeps(slot.preferred()) && hasRoom(slot, slot.preferred())) {
                wake(slot, slot.preferred());
            }
        }
        if (slot.state != State.QUEUED || !(timedOut || waitsInVain(slot))) {
            return false;
        }
        int lastChance = slot.pinnedTo == null ? findDemoted(current(), slot, true) : ALL_FULL;
        if (lastChance >= 0) {
            queue.lineOf(slot).countLost();
            wake(slot, current().endpoints().get(lastChance));
            return false;
        }
        countShed(slot);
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

    private void arrive(EndpointSlot slot, Pool pool, Endpoint preferred) {
        nowNanos = slot.nowNanos();
        slot.preferred = preferred;
        slot.pickedFrom = pool.ref();
        slot.limits = pool.config().connections().limits();
        if (current == null) {
            current = pool;
        }
        if (engaged && queue.size() == 0 && nowNanos - engagedNanos > ENGAGED_NANOS) {
            engaged = false;
        }
        // A connect backoff or a permit ends without an event, and the room that this makes belongs to those who wait.
        serve(preferred);
    }

    private Pool current() {
        return Objects.requireNonNull(current);
    }

    // ---- room

    private boolean controlled(EndpointSlot slot) {
        return slot.isRequest() && current().controlsOverload();
    }

    private boolean hasRoom(EndpointSlot slot, Endpoint endpoint) {
        EndpointLimits limits =
                current().has(endpoint) ? current().config().connections().limits() : slot.limits;
        return (limits == null || inUse.freeze(endpoint.address()) < limits.perEndpoint())
                && (!controlled(slot)
                        || endpoint.learnedLimit()
                                .hasRoom(
                                        slot.kind,
                                        slot.priority == Priority.HIGH,
                                        slot.waitedNanos(nowNanos),
                                        nowNanos));
    }

    private boolean overflows(EndpointSlot slot, Endpoint to) {
        Pool pool = current();
        // An endpoint that is demoted has carried this traffic before.
        return !to.equals(slot.preferred)
                && slot.preferred().learnedLimit().enforced(nowNanos)
                && pool.has(to)
                && pool.lanes().contain(pool.placeOf(to));
    }

    private Endpoint hold(EndpointSlot slot, Endpoint endpoint) {
        inUse.add(endpoint.address(), 1);
        slot.held = endpoint;
        if (controlled(slot) && overflows(slot, endpoint)) {
            endpoint.learnedLimit().limitOverflowFrom(slot.preferred().learnedLimit(), nowNanos);
        }
        if (controlled(slot)) {
            slot.permit = endpoint.learnedLimit().issue(slot.kind, nowNanos);
        }
        return endpoint;
    }

    /**
     * The place of the least loaded endpoint with room. A spare tier counts only if no endpoint before it is usable, or with
     * {@code spill}. A tier that waits for an automatic failback, and then the slow endpoints, take what finds no room.
     */
    private int findFree(Pool pool, EndpointSlot slot) {
        Lanes lanes = pool.lanes();
        int fullTier = Integer.MAX_VALUE;
        for (int index = 0; index < lanes.count(); index++) {
            Lane lane = lanes.lane(index);
            boolean spills = fullTier != Integer.MAX_VALUE && lane.share() == 0;
            boolean open = lane.tier() >= fullTier
                    ? pool.spills()
                    : pool.config().tiers().sharesTraffic();
            if (spills && !(slot.isRequest() && open)) {
                continue;
            }
            int place = findFree(pool, lane, slot);
            if (place >= 0) {
                spilled += spills && lane.tier() >= fullTier ? 1 : 0;
                return place;
            }
            if (place == ALL_FULL) {
                fullTier = Math.min(fullTier, lane.tier());
            }
        }
        return fullTier == Integer.MAX_VALUE ? NONE_USABLE : findDemoted(pool, slot, false);
    }

    private int findDemoted(Pool pool, EndpointSlot slot, boolean losing) {
        PoolSampler sampler = pool.samplerOrNull();
        if (sampler == null
                || !slot.isRequest()
                || !pool.config().tiers().sharesTraffic()
                || sampler.demoted(losing).isEmpty()) {
            return ALL_FULL;
        }
        int[] members =
                sampler.demoted(losing).stream().mapToInt(Integer::intValue).toArray();
        int[] weights = new int[members.length];
        Arrays.fill(weights, 1);
        return Math.max(ALL_FULL, findFree(pool, new Lane(0, 0, members, weights), slot));
    }

    private int findFree(Pool pool, Lane lane, EndpointSlot slot) {
        boolean inFileOrder = pool.config().balance() == Balance.FIRST_AVAILABLE;
        int best = NONE_USABLE;
        double bestLoad = Double.MAX_VALUE;
        for (int i = 0; i < lane.members().length; i++) {
            Endpoint endpoint = pool.endpoints().get(lane.members()[i]);
            if (endpoint.passOver().passedOver(nowNanos) || (slot.tried != null && slot.tried.contains(endpoint))) {
                continue;
            }
            if (!hasRoom(slot, endpoint)) {
                best = Math.max(best, ALL_FULL);
                continue;
            }
            double load = inFileOrder ? i : (inUse.freeze(endpoint.address()) + 1.0) / lane.weights()[i];
            if (load < bestLoad) {
                best = lane.members()[i];
                bestLoad = load;
            }
        }
        return best;
    }

    // ---- the queue

    private void serve(Endpoint freed) {
        if (queue.size() > 0) {
            servePinned(freed.address(), true);
            serveUnpinned();
            servePinned(freed.address(), false);
        }
    }

    private void servePinned(InetSocketAddress address, boolean yieldToUnpinned) {
        EndpointSlot slot = queue.firstFor(address);
        while (slot != null && (!yieldToUnpinned || queue.precedesUnpinned(slot)) && hasRoom(slot, slot.preferred())) {
            wake(slot, slot.pinnedTo);
            slot = queue.firstFor(address);
        }
    }

    /* A waiter for which nothing is usable is woken without a slot: it fails, or waits for a restart, as any client does. */
    private void serveUnpinned() {
        for (WaitingLine line : queue.unpinned()) {
            for (EndpointSlot slot = line.first(); slot != null; slot = line.after(slot)) {
                int place = current().limited() || controlled(slot) ? findFree(current(), slot) : NONE_USABLE;
                if (place != ALL_FULL) {
                    wake(slot, place >= 0 ? current().endpoints().get(place) : null);
                } else if (slot.tried == null) {
                    return;
                }
            }
        }
    }

    /* A client that returns to the queue after a failed attempt keeps its sequence number, and so its place. */
    private void enqueue(EndpointSlot slot, @Nullable Endpoint pinnedTo) {
        EndpointLimits limits = current().config().connections().limits();
        slot.pinnedTo = pinnedTo;
        boolean full = !slot.woken && queue.size() >= (limits == null ? DEFAULT_QUEUE : limits.queue());
        if (!slot.mayWait() || (full && !tryDisplace(slot))) {
            slot.rejected = true;
            countShed(slot);
            return;
        }
        if (slot.sequence == 0) {
            slot.sequence = ++enqueued;
        }
        slot.state = State.QUEUED;
        queue.add(slot, nowNanos);
        Duration timeout = limits == null ? current().timeouts().responseHead() : limits.queueTimeout();
        slot.onEnqueued(timeout.toNanos());
    }

    private boolean tryDisplace(EndpointSlot newcomer) {
        if (!controlled(newcomer)) {
            return false;
        }
        EndpointSlot displaced = queue.displacedBy(newcomer);
        if (displaced != null) {
            displaced.displaced = true;
            countShed(displaced);
            wake(displaced, null);
        }
        return displaced != null;
    }

    private boolean waitsInVain(EndpointSlot slot) {
        if (!controlled(slot)) {
            return false;
        }
        LearnedLimit limit = slot.preferred().learnedLimit();
        long usualNanos = limit.usualNanos(nowNanos);
        WaitingLine line = queue.lineOf(slot);
        line.review(usualNanos, limit.patienceNanos(nowNanos), nowNanos);
        return line.standing()
                && slot.waitedNanos(nowNanos) >= line.hopeNanos(slot.priority, nowNanos)
                && !limit.unproven(nowNanos)
                && slot.waitedNanos(nowNanos)
                        >= SHORT_WAIT_NANOS + (slot.priority == Priority.HIGH ? usualNanos : usualNanos / 3);
    }

    private void countShed(EndpointSlot slot) {
        if (controlled(slot) && slot.mayWait()) {
            shed.merge(slot.priority, 1L, Long::sum);
        }
    }

    private void wake(EndpointSlot slot, @Nullable Endpoint granted) {
        queue.remove(slot);
        if (granted != null) {
            hold(slot, granted);
        }
        slot.state = State.WOKEN;
        slot.resumeOnWorker();
    }
}
