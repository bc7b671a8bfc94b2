package io.millrace.proxy.net.loop;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The memory of one {@link MemoryHolder}, by state: heap, direct buffers and native memory in one number.
 *
 * <p>A holder adds the bytes of one part, such as a stream, and ends the part with one of the {@code end} methods,
 * which decide its state. Threading: one worker, which reuses it. Time: {@link NanoClock}.
 */
@NullMarked
public final class Footprint {
    /** Long enough for a handshake or a request head from the other side of the earth, with a lost packet. */
    static final long NEW_NANOS = TimeUnit.SECONDS.toNanos(2);
    /** The longest pause of a blocked transfer that still counts as progress. */
    static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** Shedding a stalled part below this size frees too little to come first. */
    static final int SMALL_BYTES = 8 * 1024;

    private static final long LEAST_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int BUFFER_OBJECT_BYTES = 128;
    private static final int STATES = HolderState.values().length;

    private final long[] bytes = new long[STATES];
    private final long[] itemBytes = new long[STATES];
    private long nowNanos;
    private long partBytes;
    private long socketBytes;
    private boolean excess;
    private boolean blocked;
    private boolean throttled;
    private long sinceProgressNanos;

    /** Starts over for the next holder. */
    void reset(long now) {
        nowNanos = now;
        Arrays.fill(bytes, 0);
        Arrays.fill(itemBytes, 0);
        beginPart();
    }

    private void beginPart() {
        partBytes = 0;
        socketBytes = 0;
        excess = false;
        blocked = false;
        throttled = false;
        sinceProgressNanos = Long.MAX_VALUE;
    }

    public long nowNanos() {
        return nowNanos;
    }

    /** What a pooled buffer of this capacity costs: the allocator rounds sizes up by at most a quarter. */
    public static long bufferBytes(long capacity) {
        return capacity + capacity / 4 + BUFFER_OBJECT_BYTES;
    }

    public void add(long count) {
        partBytes += count;
    }

    /** Adds a buffer whose content waits for a peer, if there is one. */
    public void addQueued(@Nullable ByteBuf buffer) {
        if (buffer != null) {
            add(bufferBytes(buffer.capacity()));
            markBlocked();
        }
    }

    /**
     * Adds what the kernel holds for a socket. It counts only after a long pause and if the whole part is stalled.
     *
     * @param isExcess see {@link SocketMemory}; the part then counts as stalled
     */
    public void addSocketBuffers(long count, long progressNanos, boolean isExcess) {
        progressAt(progressNanos);
        excess |= isExcess;
        if (isExcess || nowNanos - progressNanos > LONGEST_PAUSE_NANOS) {
            socketBytes += count;
            markBlocked();
        }
    }

    /** Notes that the part cannot be freed until a peer reads or sends more. */
    public void markBlocked() {
        blocked = true;
    }

    /** Notes that the part waits for a bandwidth limit, and so is not stalled however long it pauses. */
    public void markThrottled() {
        throttled = true;
        progressAt(nowNanos);
    }

    public boolean blocked() {
        return blocked;
    }

    /** Notes that the part made progress at this instant. The latest one counts. */
    public void progressAt(long atNanos) {
        sinceProgressNanos = Math.min(sinceProgressNanos, nowNanos - atNanos);
    }

    /**
     * Ends a part that carries data. A blocked one is stalled once it has paused for longer than it had been moving.
     *
     * @param unblocked its state if it is neither new nor blocked
     */
    public HolderState endTransfer(long begunNanos, HolderState unblocked) {
        long ageNanos = nowNanos - begunNanos;
        if (ageNanos < NEW_NANOS && !excess) {
            return endByAge(HolderState.NEW, ageNanos);
        }
        if (!blocked) {
            return end(unblocked);
        }
        long pauseNanos = Math.min(sinceProgressNanos, ageNanos);
        long allowedNanos = Math.min(LONGEST_PAUSE_NANOS, ageNanos - pauseNanos);
        return end(pauseNanos > allowedNanos ? HolderState.STALLED : HolderState.ACTIVE);
    }

    /** Ends a part that waits for the rest of a head, PROXY header or ClientHello. Bytes that trickle in are not progress. */
    public HolderState endUnfinished(long begunNanos) {
        long ageNanos = nowNanos - begunNanos;
        HolderState later = throttled ? HolderState.WAITING : HolderState.STALLED;
        return ageNanos < NEW_NANOS ? endByAge(HolderState.NEW, ageNanos) : end(later);
    }

    /** Ends a part that is a TLS handshake with a client. */
    public HolderState endHandshake(long begunNanos) {
        return endByAge(HolderState.HANDSHAKING, nowNanos - begunNanos);
    }

    /** Ranks by size times age. A normal request may be large, but only for a moment. */
    private HolderState endByAge(HolderState state, long ageNanos) {
        return end(state, partBytes * Math.max(LEAST_AGE_NANOS, ageNanos) / NEW_NANOS);
    }

    /** Ends a part. Returns the state under which it is counted. */
    public HolderState end(HolderState state) {
        if (state != HolderState.STALLED && !excess) {
            return end(state, partBytes);
        }
        add(socketBytes);
        return end(partBytes < SMALL_BYTES ? HolderState.WAITING : HolderState.STALLED, partBytes);
    }

    private HolderState end(HolderState state, long rankBytes) {
        bytes[state.order()] += partBytes;
        itemBytes[state.order()] += rankBytes;
        beginPart();
        return state;
    }

    /** Adds items that can be shed one by one, and so rank by the size of one. */
    public void addItems(HolderState state, int count, long eachBytes) {
        bytes[state.order()] += count * eachBytes;
        itemBytes[state.order()] = eachBytes;
    }

    long bytes(HolderState state) {
        return bytes[state.order()];
    }

    /** The size by which the bytes in this state rank among those of other holders. */
    long itemBytes(HolderState state) {
        return itemBytes[state.order()];
    }
}
