package io.millrace.sessionsync.table;

import java.nio.LongBuffer;

/**
 * An array of slots, made of {@link Pages}. A slot has four numbers, or five where keys are wide, and is empty while its endpoint is 0.
 *
 * <p>Threading: as an array of numbers; {@link Shard} orders readers and writer.
 */
final class Slots {
    static final int LO = 0;
    static final int VERSION = 1;
    static final int ENDPOINT = 2;
    static final int META = 3;
    static final int HI = 4;

    private final LongBuffer[] chunks;
    private final int[] pagePlaces;
    private final int count;
    private final int stride;

    Slots(LongBuffer[] chunks, int[] pagePlaces, int count, int stride) {
        this.chunks = chunks;
        this.pagePlaces = pagePlaces;
        this.count = count;
        this.stride = stride;
    }

    /** How many numbers a slot has. */
    static int stride(boolean wide) {
        return wide ? HI + 1 : HI;
    }

    int count() {
        return count;
    }

    int next(int slot) {
        return slot + 1 == count ? 0 : slot + 1;
    }

    /** Where a slot is among all of the table. */
    int place(int slot) {
        return pagePlaces[slot >>> Pages.PAGE_BITS] + (slot & Pages.PAGE_SLOTS - 1);
    }

    long get(int slot, int field) {
        int place = place(slot);
        return chunk(place).get(Pages.offset(place, stride) + field);
    }

    void set(int slot, int field, long value) {
        int place = place(slot);
        chunk(place).put(Pages.offset(place, stride) + field, value);
    }

    /** Copies the numbers of a slot out. */
    void read(int slot, long[] into) {
        int place = place(slot);
        LongBuffer chunk = chunk(place);
        int at = Pages.offset(place, stride);
        into[LO] = chunk.get(at + LO);
        into[VERSION] = chunk.get(at + VERSION);
        into[ENDPOINT] = chunk.get(at + ENDPOINT);
        into[META] = chunk.get(at + META);
        into[HI] = wide() ? chunk.get(at + HI) : 0;
    }

    /** Copies the numbers of a slot in, which begin at {@code first}. */
    void write(int slot, long[] from, int first) {
        int place = place(slot);
        LongBuffer chunk = chunk(place);
        int at = Pages.offset(place, stride);
        chunk.put(at + LO, from[first + LO]);
        chunk.put(at + VERSION, from[first + VERSION]);
        chunk.put(at + ENDPOINT, from[first + ENDPOINT]);
        chunk.put(at + META, from[first + META]);
        if (wide()) {
            chunk.put(at + HI, from[first + HI]);
        }
    }

    /** Copies the page out that begins with a slot; a bit for each slot of it that is not empty. */
    long readPage(int slot, long[] into) {
        int place = place(slot);
        chunk(place).get(Pages.offset(place, stride), into);
        long occupied = 0;
        for (int i = 0; i < Pages.PAGE_SLOTS; i++) {
            long endpoint = into[i * stride + ENDPOINT];
            occupied |= (Long.signum(endpoint) & 1L) << i;
        }
        return occupied;
    }

    /** The first slot from {@code home} on, round the end, that is empty or has the key. For the thread that writes, which knows that there is one. */
    int probe(int home, long hi, long lo) {
        int slot = home;
        while (true) {
            int place = place(slot);
            LongBuffer chunk = chunk(place);
            int at = Pages.offset(place, stride);
            do {
                if (chunk.get(at + ENDPOINT) == 0
                        || chunk.get(at + LO) == lo && (!wide() || chunk.get(at + HI) == hi)) {
                    return slot;
                }
                at += stride;
                slot = next(slot);
            } while ((slot & Pages.PAGE_SLOTS - 1) != 0);
        }
    }

    private boolean wide() {
        return stride > HI;
    }

    private LongBuffer chunk(int place) {
        return chunks[place >>> Pages.CHUNK_BITS];
    }
}
