package io.millrace.sessionsync.publish;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * A ring between one event loop, which says what it assigned, and the thread that writes the tables and tells the other nodes.
 *
 * <p>Threading: one thread publishes, one drains; neither waits for the other, nothing is allocated.
 * <br>Limits: so many sessions between two turns of the other thread; more are refused and counted. A new session that is refused is told
 * upon its next use, which finds it missing in the table. One that moves would be found where it was, so a quarter of the ring is kept
 * for those.
 * <br>Why: a ring for each loop needs no more than an ordered store. Writing to the table in place would need a lock in it.
 */
public final class Publisher {

    private static final int LONGS = 5;
    private static final long ASSIGNED = 0;
    private static final long BOUND = 1;
    private static final long VOIDED = 2;
    private static final long USED = 3;
    private static final VarHandle HEAD;
    private static final VarHandle TAIL;

    static {
        try {
            HEAD = MethodHandles.lookup().findVarHandle(Publisher.class, "head", long.class);
            TAIL = MethodHandles.lookup().findVarHandle(Publisher.class, "tail", long.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    /** What drains a ring. */
    public interface Drain {

        /** A key was bound to an endpoint, if it had no session; else that was used. */
        void onBound(long table, long hi, long lo, long endpoint);

        /** A key was assigned to an endpoint, whatever there was. */
        void onAssigned(long table, long hi, long lo, long endpoint);

        /** A session is no more. */
        void onVoided(long table, long hi, long lo);

        /** A client was sent to the endpoint of its session. */
        default void onUsed(long table, long hi, long lo, long endpoint) {}
    }

    private final long[] ring;
    private final int mask;
    private final int mostBound;
    private final Runnable onPublished;
    private volatile long refused;
    private volatile boolean wantsUses;

    @SuppressWarnings("unused") // through HEAD
    private long head;
    /* What the publishing thread last saw of the tail, so that it looks at it only when the ring seems full. */
    private long tailSeen;

    @SuppressWarnings("unused") // through TAIL
    private long tail;

    /** An empty ring for {@code capacity} sessions, a power of two. */
    public Publisher(int capacity) {
        this(capacity, () -> {});
    }

    /** The same, with a call after each entry, which must not block. */
    public Publisher(int capacity, Runnable onPublished) {
        if (capacity < 1 || Integer.bitCount(capacity) != 1 || capacity > 1 << 24) {
            throw new IllegalArgumentException("capacity: " + capacity + " (expected: a power of two up to 16777216)");
        }
        this.ring = new long[capacity * LONGS];
        this.onPublished = onPublished;
        this.mask = capacity - 1;
        this.mostBound = capacity - capacity / 4;
    }

    /** Says that a key without a session is bound to an endpoint, or that its session was used; whether there was room. */
    public boolean bound(long table, long hi, long lo, long endpoint) {
        return publish(BOUND, mostBound, table, hi, lo, endpoint);
    }

    /** Says that a key is assigned to an endpoint, whatever there was; whether there was room. */
    public boolean assigned(long table, long hi, long lo, long endpoint) {
        return publish(ASSIGNED, mask + 1, table, hi, lo, endpoint);
    }

    /** Says that a session is no more; whether there was room. */
    public boolean voided(long table, long hi, long lo) {
        return publish(VOIDED, mask + 1, table, hi, lo, 0);
    }

    /** Whether the draining thread wants to learn of every use. */
    public boolean wantsUses() {
        return wantsUses;
    }

    /** Sets {@link #wantsUses}. The draining thread. */
    public void wantUses(boolean wanted) {
        if (wantsUses != wanted) {
            wantsUses = wanted;
        }
    }

    /** Reports that a client was sent to the endpoint of its session. Does nothing once the ring is half full. */
    public void used(long table, long hi, long lo, long endpoint) {
        if (head - (long) TAIL.getAcquire(this) <= mask / 2) {
            publish(USED, mask + 1, table, hi, lo, endpoint);
        }
    }

    /** How many were refused since the ring was full. Any thread. */
    public long refused() {
        return refused;
    }

    /** Hands on at most {@code limit} of what was published, in order; how many there were. The draining thread. */
    public int drain(Drain to, int limit) {
        long from = tail;
        int count = (int) Math.min(limit, (long) HEAD.getAcquire(this) - from);
        for (int i = 0; i < count; i++) {
            int at = (int) (from + i & mask) * LONGS;
            long what = ring[at];
            if (what == BOUND) {
                to.onBound(ring[at + 1], ring[at + 2], ring[at + 3], ring[at + 4]);
            } else if (what == ASSIGNED) {
                to.onAssigned(ring[at + 1], ring[at + 2], ring[at + 3], ring[at + 4]);
            } else if (what == USED) {
                to.onUsed(ring[at + 1], ring[at + 2], ring[at + 3], ring[at + 4]);
            } else {
                to.onVoided(ring[at + 1], ring[at + 2], ring[at + 3]);
            }
        }
        TAIL.setRelease(this, from + count);
        return count;
    }

    private boolean publish(long what, int most, long table, long hi, long lo, long endpoint) {
        long at = head;
        if (at - tailSeen >= most) {
            tailSeen = (long) TAIL.getAcquire(this);
            if (at - tailSeen >= most) {
                refused = refused + 1;
                return false;
            }
        }
        int slot = (int) (at & mask) * LONGS;
        ring[slot] = what;
        ring[slot + 1] = table;
        ring[slot + 2] = hi;
        ring[slot + 3] = lo;
        ring[slot + 4] = endpoint;
        HEAD.setRelease(this, at + 1);
        onPublished.run();
        return true;
    }
}
