package io.millrace.sessionsync.table;

import java.nio.LongBuffer;
import java.util.Arrays;

/**
 * The memory of one table, in pages of {@value #PAGE_SLOTS} slots. Those that a shard has outgrown serve the next one that grows, so growth leaves no garbage.
 *
 * <p>Threading: the thread that writes the table.
 * <br>Ownership: nothing is freed before the table is. Who reads slots that were given back sees wrong numbers, and comes to no other harm.
 */
final class Pages {
    /* No more, since Slots.readPage has a bit of one number for each slot. */
    static final int PAGE_BITS = 6;
    static final int PAGE_SLOTS = 1 << PAGE_BITS;

    /* 64 or 80 KiB, which the system hands out within a step. */
    static final int CHUNK_BITS = 11;
    private static final int CHUNK_SLOTS = 1 << CHUNK_BITS;

    private final int stride;
    private final TableMemory memory;
    private final Pace pace;
    private final long[] zeros;
    private final Slots blank;
    private LongBuffer[] chunks = new LongBuffer[1];
    private int chunkCount;

    /* A page is known by the place of its first slot, counted through all chunks. */
    private int nextPlace;
    private int[] free = new int[1];
    private int freeCount;

    /* Keeps the compiler from leaving reads out. */
    private long prefetched;

    /** For slots of {@code stride} numbers: four or five. */
    Pages(int stride, TableMemory memory, Pace pace) {
        this.stride = stride;
        this.memory = memory;
        this.pace = pace;
        this.zeros = new long[PAGE_SLOTS * stride];
        this.blank = take(1);
    }

    /** One empty slot that nobody writes, for all shards that have had no key. */
    Slots blank() {
        return blank;
    }

    /** So many empty slots. */
    Slots take(int count) {
        int[] pages = new int[count + PAGE_SLOTS - 1 >>> PAGE_BITS];
        for (int i = 0; i < pages.length; i++) {
            pages[i] = freeCount > 0 ? recycledPage() : newPage();
            pace.onProgress(i, i + 1, CHUNK_SLOTS / PAGE_SLOTS);
        }
        return new Slots(chunks, pages, count, stride);
    }

    /** These slots may be overwritten from now on. */
    void giveBack(Slots slots) {
        if (slots == blank) {
            return;
        }
        for (int slot = 0; slot < slots.count(); slot += PAGE_SLOTS) {
            if (freeCount == free.length) {
                free = Arrays.copyOf(free, 2 * freeCount);
            }
            free[freeCount++] = slots.place(slot);
        }
    }

    /** Brings the slots at these places, and the two lines of two slots behind each, into the processor's cache: reads that decide nothing wait for the memory together. */
    void prefetch(int[] places, int count) {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            LongBuffer chunk = chunks[places[i] >>> CHUNK_BITS];
            sum += chunk.get(offset(places[i], stride))
                    + chunk.get(offset(places[i] + 2, stride))
                    + chunk.get(offset(places[i] + 4, stride));
        }
        prefetched += sum;
    }

    /** All that was taken of the memory. Any thread; it may lag. */
    long bytes() {
        return (long) chunkCount * CHUNK_SLOTS * stride * Long.BYTES;
    }

    private int recycledPage() {
        int place = free[--freeCount];
        chunks[place >>> CHUNK_BITS].put(offset(place, stride), zeros);
        return place;
    }

    private int newPage() {
        int place = nextPlace;
        if (place >>> CHUNK_BITS == chunkCount) {
            if (chunkCount == chunks.length) {
                chunks = Arrays.copyOf(chunks, 2 * chunkCount);
            }
            chunks[chunkCount] = memory.newChunk(CHUNK_SLOTS * stride);
            chunkCount++;
        }
        nextPlace += PAGE_SLOTS;
        return place;
    }

    /** Where in its chunk the slot at a place begins. */
    static int offset(int place, int stride) {
        return (place & CHUNK_SLOTS - 1) * stride;
    }
}
