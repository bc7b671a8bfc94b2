package io.millrace.proxy.net.loop;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Bytes of many holders by rank, which is the order of shedding: by state, and within a state the largest first, in
 * powers of two. Workers add their counts up to agree on what to shed without sharing any holder.
 *
 * <p>Threading: not thread-safe.
 */
@NullMarked
final class MemoryCensus {
    static final List<HolderState> STATES = List.of(HolderState.values());

    private static final int SIZES = 32;

    private final long[] bytes = new long[STATES.size() * SIZES];
    private long totalBytes;

    static int rank(HolderState state, long itemBytes) {
        int size = Math.min(SIZES - 1, Long.SIZE - Long.numberOfLeadingZeros(itemBytes));
        return state.order() * SIZES + (SIZES - 1 - size);
    }

    long totalBytes() {
        return totalBytes;
    }

    long bytesAt(int rank) {
        return bytes[rank];
    }

    void clear() {
        Arrays.fill(bytes, 0);
        totalBytes = 0;
    }

    void add(int rank, long count) {
        bytes[rank] += count;
        totalBytes += count;
    }

    void add(Footprint holder) {
        for (int i = 0; i < STATES.size(); i++) {
            HolderState state = STATES.get(i);
            if (holder.bytes(state) > 0) {
                add(rank(state, holder.itemBytes(state)), holder.bytes(state));
            }
        }
    }

    /** Adds ({@code sign} 1) or subtracts (-1) another census. */
    void add(MemoryCensus other, int sign) {
        for (int rank = 0; rank < bytes.length; rank++) {
            add(rank, sign * other.bytes[rank]);
        }
    }

    /**
     * Chooses {@code excessBytes} of this census to shed, and returns the share of them that lies in {@code part}.
     *
     * @param reserveBytes what each state with a reserve keeps
     * @param last the last state from which to choose
     */
    MemoryCensus victimsIn(MemoryCensus part, long excessBytes, long reserveBytes, HolderState last) {
        MemoryCensus victims = new MemoryCensus();
        long needed = excessBytes;
        for (HolderState state : STATES.subList(0, last.order() + 1)) {
            int first = state.order() * SIZES;
            long available = Arrays.stream(bytes, first, first + SIZES).sum() - (state.hasReserve() ? reserveBytes : 0);
            for (int rank = first; rank < first + SIZES; rank++) {
                long taken = Math.min(bytes[rank], Math.min(needed, available));
                if (taken > 0) {
                    victims.add(rank, (long) Math.ceil((double) taken / bytes[rank] * part.bytes[rank]));
                    needed -= taken;
                    available -= taken;
                }
            }
        }
        return victims;
    }
}
