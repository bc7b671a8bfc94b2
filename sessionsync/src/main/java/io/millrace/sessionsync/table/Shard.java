package io.millrace.sessionsync.table;

import static io.millrace.sessionsync.table.Slots.ENDPOINT;
import static io.millrace.sessionsync.table.Slots.HI;
import static io.millrace.sessionsync.table.Slots.LO;
import static io.millrace.sessionsync.table.Slots.META;
import static io.millrace.sessionsync.table.Slots.VERSION;

import io.millrace.sessionsync.key.Mix;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.BitSet;

/**
 * A part of a table: its keys in one array of {@link Slots}.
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
     * tries again only when the stamp has changed meanwhile. A larger array is filled aside and put in its place in one step;
     * the stamp changes after that, and before the pages of the old one are used again.
     */
    private static final int NO_SLOT = -1;
    private static final int LEAST_GROWTH = 16;
    private static final double FULL = 0.78;
    private static final double GROWTH = 1.3;
    private static final double GROWTH_WIDE = 1.15;
    /* At 78 % one key in a million stands so far off where keys come in any order. */
    private static final int FAR = 192;
    private static final double FULL_TABLE = 0.7;
    /* Slots that are copied in order miss no cache. */
    private static final int GROWTH_STEP = 8 * Pace.TABLE_STEP;
    private static final VarHandle STAMP;

    static {
        try {
            STAMP = MethodHandles.lookup().findVarHandle(Shard.class, "stamp", int.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final Pages pages;
    private final Pace pace;
    private final boolean wide;
    private final int shardBits;
    private final long roomy;
    private final long[] aside = new long[HI + 1];
    private final long[] moving = new long[HI + 1];
    private int asideSlot;

    private int stamp;

    private volatile Slots slots;
    private int size;

    Shard(Pages pages, Pace pace, boolean wide, int shardBits, long maximumEntries) {
        this.pages = pages;
        this.pace = pace;
        this.wide = wide;
        this.shardBits = shardBits;
        this.roomy = (long) (maximumEntries / FULL_TABLE);
        this.slots = pages.blank();
    }

    static long hash(long hi, long lo, boolean wide) {
        return wide ? Mix.of(hi, lo) : Mix.of(lo);
    }

    int size() {
        return size;
    }

    int capacity() {
        return slots.count();
    }

    long get(int slot, int field) {
        return field == HI && !wide ? 0 : slots.get(slot, field);
    }

    boolean empty(int slot) {
        return slots.get(slot, ENDPOINT) == 0;
    }

    int next(int slot) {
        return slots.next(slot);
    }

    /** The first slot that a key with this hash may be in. */
    int home(long hash) {
        return home(hash, capacity());
    }

    /** Where that slot is, for {@link Pages#prefetch}. */
    int homePlace(long hash) {
        return slots.place(home(hash));
    }

    /** The slot of a key, or that in which it would be; for the thread that writes. */
    int slot(long hash, long hi, long lo) {
        return slots.probe(home(hash), hi, lo);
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
        begin(slot);
        Slots array = slots;
        array.set(slot, VERSION, version);
        array.set(slot, ENDPOINT, endpoint);
        array.set(slot, META, meta);
        end();
    }

    /** Writes what changes most often, which no reader can see half of. */
    void setMeta(int slot, long meta) {
        slots.set(slot, META, meta);
    }

    /** Puts a key for which {@link #slot} told a vacant slot; its slot. Other shards have had as many as {@code likelySize} keys. */
    int add(int vacant, long hash, long hi, long lo, int likelySize) {
        int slot = vacant;
        while (size + 1 > capacity() * FULL || distance(home(hash), slot) > FAR && capacity() < roomy) {
            grow(likelySize);
            slot = slot(hash, hi, lo);
        }
        slots.set(slot, LO, lo);
        if (wide) {
            slots.set(slot, HI, hi);
        }
        size++;
        return slot;
    }

    /** Removes what is in a slot; what stands behind moves up, perhaps into this very slot. */
    void remove(int slot) {
        int hole = slot;
        for (int at = next(slot); !empty(at); at = next(at)) {
            int home = home(hash(get(at, HI), get(at, LO), wide));
            if (distance(home, at) >= distance(hole, at)) {
                begin(hole);
                slots.read(at, moving);
                slots.write(hole, moving, 0);
                end();
                hole = at;
            }
        }
        begin(hole);
        slots.set(hole, ENDPOINT, 0);
        end();
        size--;
    }

    /* A reader beside a writer that goes on could probe all of the array; its stamp has changed then. */
    private boolean copy(long hash, long hi, long lo, int changing, long[] into) {
        Slots array = slots;
        int slot = home(hash, array.count());
        for (int probes = 0; probes < array.count(); probes++) {
            if (slot == changing) {
                System.arraycopy(aside, 0, into, 0, aside.length);
            } else {
                array.read(slot, into);
            }
            if (into[ENDPOINT] == 0 || into[LO] == lo && (!wide || into[HI] == hi)) {
                return into[ENDPOINT] != 0;
            }
            slot = array.next(slot);
        }
        return false;
    }

    private int home(long hash, int count) {
        return (int) ((hash << shardBits >>> 32) * count >>> 32);
    }

    private int distance(int from, int to) {
        return to >= from ? to - from : to - from + capacity();
    }

    private void grow(int likelySize) {
        Slots old = slots;
        double grown = Math.max(old.count() + LEAST_GROWTH, old.count() * (wide ? GROWTH_WIDE : GROWTH));
        double likely = Math.min(roomy, likelySize / FULL + 1);
        Slots larger = pages.take((int) Math.max(grown, likely));
        rehash(old, larger);
        slots = larger;
        // It stays even: no slot is aside.
        advanceStamp(2);
        pages.giveBack(old);
    }

    /* By bits rather than by probing, whose branches no processor predicts. */
    private void rehash(Slots from, Slots to) {
        int stride = Slots.stride(wide);
        long[] page = new long[Pages.PAGE_SLOTS * stride];
        BitSet taken = new BitSet(to.count());
        for (int first = 0; first < from.count(); first += Pages.PAGE_SLOTS) {
            for (long left = from.readPage(first, page); left != 0; left &= left - 1) {
                int at = Long.numberOfTrailingZeros(left) * stride;
                long hash = hash(wide ? page[at + HI] : 0, page[at + LO], wide);
                int vacant = taken.nextClearBit(home(hash, to.count()));
                int slot = vacant < to.count() ? vacant : taken.nextClearBit(0);
                taken.set(slot);
                to.write(slot, page, at);
            }
            pace.onProgress(first, first + Pages.PAGE_SLOTS, GROWTH_STEP);
        }
    }

    /** Until {@link #end} readers see a slot as it is now. */
    void begin(int slot) {
        slots.read(slot, aside);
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
