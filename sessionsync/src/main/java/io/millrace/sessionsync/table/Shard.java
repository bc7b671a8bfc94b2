package io.millrace.sessionsync.table;

import io.millrace.sessionsync.key.Mix;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * A part of a table: slots of four numbers, or five where keys are wide, in one array.
 *
 * <p>Threading: one thread writes; any thread calls {@link #find}, and is not held up by a writer that the system has stopped.
 * <br>Limits: a reader tries again for as long as the writer keeps changing this very shard, which is for one frame at most.
 */
final class Shard {

    /*
     * Open addressing with linear probing. A key's home grows with its hash, so the slots of one bucket of the digest stand
     * together, and listing a bucket reads little more than the bucket. Removal shifts back what follows; there are no
     * "deleted" marks, so probes stay as short as the load allows.
     *
     * The array grows when it is 78 % full: by 30 % where a slot has 32 bytes, by 15 % where it has 40. So a session costs 41 to
     * 53 bytes, or 51 to 59, and is copied four to seven times while the table grows. Doubling would cost up to 82 and 103 bytes.
     *
     * Sessions that come bucket by bucket, as to a node that joins, fill one shard after the other. The first grows before it is
     * full, when a key would stand far from its home, up to the size it has when the table is full. All others have as many in the
     * end, and so grow at once to what one has had.
     *
     * Readers take no lock. The writer changes one slot at a time: it copies the slot aside, makes the stamp odd, writes, makes it even.
     * While the stamp is odd readers take the copy for that slot, so every key can be found wherever the writer stands still. A reader
     * tries again only when the stamp has changed meanwhile. A larger array is filled aside and put in its place in one step.
     */
    static final int LO = 0;
    static final int VERSION = 1;
    static final int ENDPOINT = 2;
    static final int META = 3;
    static final int HI = 4;

    private static final int NO_SLOT = -1;
    private static final int FEWEST_SLOTS = 16;
    private static final double FULL = 0.78;
    private static final double GROWTH = 1.3;
    private static final double GROWTH_WIDE = 1.15;
    /* At 78 % one key in a million stands so far off where keys come in any order. */
    private static final int FAR = 192;
    private static final double FULL_TABLE = 0.7;
    private static final VarHandle STAMP;

    static {
        try {
            STAMP = MethodHandles.lookup().findVarHandle(Shard.class, "stamp", int.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final int stride;
    private final int shardBits;
    private final long roomy;
    private final long[] aside = new long[HI + 1];
    private int asideSlot;

    private int stamp;

    private long[] slots;
    private int capacity;
    private int size;

    Shard(boolean wide, int shardBits, long maximumEntries) {
        this.stride = wide ? 5 : 4;
        this.shardBits = shardBits;
        this.roomy = (long) (maximumEntries / FULL_TABLE);
        this.capacity = FEWEST_SLOTS;
        this.slots = new long[capacity * stride];
    }

    static long hash(long hi, long lo, boolean wide) {
        return wide ? Mix.of(hi, lo) : Mix.of(lo);
    }

    int size() {
        return size;
    }

    int capacity() {
        return capacity;
    }

    long get(int slot, int field) {
        return field == HI && stride < 5 ? 0 : slots[slot * stride + field];
    }

    boolean empty(int slot) {
        return slots[slot * stride + ENDPOINT] == 0;
    }

    int next(int slot) {
        return slot + 1 == capacity ? 0 : slot + 1;
    }

    /** The first slot that a key with this hash may be in. */
    int home(long hash) {
        return home(hash, capacity);
    }

    /** The slot of a key, or that in which it would be; for the thread that writes. */
    int slot(long hash, long hi, long lo) {
        return slot(slots, capacity, hash, hi, lo);
    }

    /** Copies the slot of a key for a reader; whether there is one. Any thread. */
    boolean find(long hash, long hi, long lo, long[] into) {
        while (true) {
            int before = (int) STAMP.getAcquire(this);
            boolean found = copy(hash, hi, lo, (before & 1) == 0 ? NO_SLOT : asideSlot, into);
            VarHandle.loadLoadFence();
            if ((int) STAMP.getOpaque(this) == before) {
                return found;
            }
        }
    }

    /** Writes what belongs to the key in a slot that {@link #slot} told. */
    void set(int slot, long version, long endpoint, long meta) {
        int at = slot * stride;
        begin(slot);
        slots[at + VERSION] = version;
        slots[at + ENDPOINT] = endpoint;
        slots[at + META] = meta;
        end();
    }

    /** Writes what changes most often, which no reader can see half of. */
    void setMeta(int slot, long meta) {
        slots[slot * stride + META] = meta;
    }

    /** Puts a key that is not there; its slot. Other shards have had as many as {@code likelySize} keys. */
    int add(long hash, long hi, long lo, int likelySize) {
        if (size + 1 > capacity * FULL) {
            grow(likelySize);
        }
        int slot = slot(hash, hi, lo);
        while (distance(home(hash), slot) > FAR && capacity < roomy) {
            grow(likelySize);
            slot = slot(hash, hi, lo);
        }
        int at = slot * stride;
        slots[at + LO] = lo;
        if (stride == 5) {
            slots[at + HI] = hi;
        }
        size++;
        return slot;
    }

    /** Removes what is in a slot; what stands behind moves up, perhaps into this very slot. */
    void remove(int slot) {
        int hole = slot;
        for (int at = next(slot); !empty(at); at = next(at)) {
            int home = home(hash(get(at, HI), get(at, LO), stride == 5));
            if (distance(home, at) >= distance(hole, at)) {
                begin(hole);
                System.arraycopy(slots, at * stride, slots, hole * stride, stride);
                end();
                hole = at;
            }
        }
        begin(hole);
        slots[hole * stride + ENDPOINT] = 0;
        end();
        size--;
    }

    /* A reader beside a writer that goes on could probe all of the array; its stamp has changed then. */
    private boolean copy(long hash, long hi, long lo, int changing, long[] into) {
        long[] array = slots;
        int count = array.length / stride;
        int slot = home(hash, count);
        for (int probes = 0; probes < count; probes++) {
            long[] from = slot == changing ? aside : array;
            int at = slot == changing ? 0 : slot * stride;
            if (endsSearch(from, at, hi, lo)) {
                into[VERSION] = from[at + VERSION];
                into[ENDPOINT] = from[at + ENDPOINT];
                into[META] = from[at + META];
                return into[ENDPOINT] != 0;
            }
            slot = slot + 1 == count ? 0 : slot + 1;
        }
        return false;
    }

    private int slot(long[] array, int count, long hash, long hi, long lo) {
        int slot = home(hash, count);
        while (!endsSearch(array, slot * stride, hi, lo)) {
            slot = slot + 1 == count ? 0 : slot + 1;
        }
        return slot;
    }

    private boolean endsSearch(long[] array, int at, long hi, long lo) {
        return array[at + ENDPOINT] == 0 || array[at + LO] == lo && (stride == 4 || array[at + HI] == hi);
    }

    private int home(long hash, int count) {
        return (int) ((hash << shardBits >>> 32) * count >>> 32);
    }

    private int distance(int from, int to) {
        return to >= from ? to - from : to - from + capacity;
    }

    private void grow(int likelySize) {
        double grown = Math.max(capacity + 8, capacity * (stride == 5 ? GROWTH_WIDE : GROWTH));
        double likely = Math.min(roomy, likelySize / FULL + 1);
        int larger = (int) Math.min(Integer.MAX_VALUE / stride, Math.max(grown, likely));
        long[] next = new long[larger * stride];
        for (int slot = 0; slot < capacity; slot++) {
            if (!empty(slot)) {
                long hash = hash(get(slot, HI), get(slot, LO), stride == 5);
                int to = slot(next, larger, hash, get(slot, HI), get(slot, LO));
                System.arraycopy(slots, slot * stride, next, to * stride, stride);
            }
        }
        // A reader that meets the new array either sees all that is in it, or another stamp.
        advanceStamp(2);
        slots = next;
        capacity = larger;
    }

    /** Until {@link #end} readers see a slot as it is now. */
    void begin(int slot) {
        System.arraycopy(slots, slot * stride, aside, 0, stride);
        asideSlot = slot;
        advanceStamp(1);
    }

    void end() {
        advanceStamp(1);
    }

    private void advanceStamp(int steps) {
        STAMP.setRelease(this, stamp + steps);
        VarHandle.storeStoreFence();
    }
}
