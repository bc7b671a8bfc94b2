package io.millrace.proxy.feature.cache;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The body of a response in direct memory. One writer appends to it, while clients on any worker read it.
 *
 * <p>A body of unknown length may outgrow what can be stored. It then <em>overflows</em>: it takes no new readers, frees
 * what all readers have passed, and makes the writer wait. Only the client that asked for such a body reads it before it
 * is complete, so no client waits for another.
 *
 * <p>Ownership: reference-counted. The writer has the first reference, and each reader and cache entry has one. The
 * chunks are not pooled, because long-lived buffers would keep a pool's arenas from being freed.
 */
@NullMarked
final class StoredBody {

    enum State {
        FILLING,
        /** Filling, but nothing has arrived for a while. Only {@link Reader#await} reports it. */
        STALLED,
        COMPLETE,
        BROKEN
    }

    private static final int MIN_CHUNK_BYTES = 4 * 1024;
    private static final int MAX_CHUNK_BYTES = 256 * 1024;
    private static final int OVERFLOW_CHUNK_BYTES = 16 * 1024;

    /** What a body of unknown length reserves at first. An overflowing body always has this much. */
    private static final int MIN_WINDOW_BYTES = 64 * 1024;

    /** The objects on the heap, and what the allocator loses. */
    private static final int CHUNK_OVERHEAD_BYTES = 256;

    private static final class Chunk {

        final @Nullable ByteBuf data;
        final long start;
        final long end;
        volatile @Nullable Chunk next;

        Chunk(@Nullable ByteBuf data, long start, long end) {
            this.data = data;
            this.start = start;
            this.end = end;
        }
    }

    private final CacheMemory memory;
    private final long declaredLength;
    private final AtomicInteger references = new AtomicInteger(1);

    private volatile State state = State.FILLING;
    private volatile long available;
    private volatile boolean overflowed;
    private volatile boolean stalled;

    // Guarded by this. The chunks in use are those after `origin`.
    private final List<Reader> readers = new ArrayList<>(0);
    private Chunk origin = new Chunk(null, 0, 0);
    private Chunk last = origin;
    private long reservedBytes;
    private long allocatedBytes;
    private @Nullable Runnable onRoom;

    private StoredBody(CacheMemory memory, long declaredLength, long reservedBytes) {
        this.memory = memory;
        this.declaredLength = declaredLength;
        this.reservedBytes = reservedBytes;
    }

    /** Returns null if the body is too large, or the cache has no room now. An unknown length is -1. */
    static @Nullable StoredBody begin(CacheMemory memory, long length) {
        long bytes = length < 0
                ? MIN_WINDOW_BYTES
                : length + Math.floorDiv(length + MAX_CHUNK_BYTES - 1, MAX_CHUNK_BYTES) * CHUNK_OVERHEAD_BYTES;
        return length <= memory.maxBodyBytes() && memory.tryReserve(bytes)
                ? new StoredBody(memory, length, bytes)
                : null;
    }

    /** -1 while it is unknown. */
    long length() {
        return state == State.COMPLETE ? available : declaredLength;
    }

    boolean overflowed() {
        return overflowed;
    }

    /** What it takes of the cache's size. */
    synchronized long reservedBytes() {
        return reservedBytes;
    }

    // ---- the writer

    /** Consumes the next {@code bytes} of {@code source}. Readers that wait learn of them at {@link #flush}. */
    void append(ByteBuf source, int bytes) {
        stalled = false;
        long end = available + bytes;
        for (long at = available; at < end; at = available) {
            Chunk chunk = chunkAt(at);
            int count = (int) (Math.min(end, chunk.end) - at);
            Objects.requireNonNull(chunk.data).setBytes((int) (at - chunk.start), source, count);
            available = at + count;
        }
    }

    private synchronized Chunk chunkAt(long position) {
        if (position < last.end) {
            return last;
        }
        int size = declaredLength >= 0 ? (int) Math.min(MAX_CHUNK_BYTES, declaredLength - position) : grow(position);
        Chunk added = new Chunk(UnpooledByteBufAllocator.DEFAULT.directBuffer(size, size), position, position + size);
        allocatedBytes += size + CHUNK_OVERHEAD_BYTES;
        last.next = added;
        last = added;
        return added;
    }

    /** Reserves the next chunk of a body of unknown length, or overflows. Returns the chunk's size. */
    private int grow(long position) {
        int size = (int) Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, Long.highestOneBit(position / 4)));
        long missing = Math.max(0, allocatedBytes + size + CHUNK_OVERHEAD_BYTES - reservedBytes);
        if (overflowed || position >= memory.maxBodyBytes() || !memory.tryReserve(missing)) {
            overflowed = true;
            return OVERFLOW_CHUNK_BYTES;
        }
        reservedBytes += missing;
        return size;
    }

    /** Wakes the readers that wait for more. */
    synchronized void flush() {
        for (Reader reader : readers) {
            if (reader.waiting) {
                reader.waiting = false;
                reader.wake.run();
            }
        }
    }

    /** Reports to the readers that nothing has arrived for a while. */
    void stall() {
        stalled = true;
        flush();
    }

    /** Whether the writer has to wait for readers. If so, {@code resume} runs once on a reader's thread. */
    synchronized boolean full(Runnable resume) {
        boolean full = overflowed && !freePassed();
        if (full) {
            onRoom = resume;
        }
        return full;
    }

    /** Frees the chunks that all readers have passed. Returns whether there is room for more. */
    private boolean freePassed() {
        long passed = available;
        for (Reader reader : readers) {
            passed = Math.min(passed, reader.position);
        }
        for (Chunk first = origin.next; first != null && first.end <= passed; first = origin.next) {
            free(first);
            origin = first;
            // Half of the room goes back to the cache, and the other half keeps the writer moving.
            long spare = Math.min((first.end - first.start) / 2, reservedBytes - MIN_WINDOW_BYTES);
            reservedBytes -= spare;
            memory.release(spare);
        }
        return allocatedBytes < reservedBytes || passed == available;
    }

    private void free(Chunk chunk) {
        Objects.requireNonNull(chunk.data).release();
        allocatedBytes -= chunk.end - chunk.start + CHUNK_OVERHEAD_BYTES;
    }

    /** The writer has no more. */
    synchronized void finish(State result) {
        long unused = Math.max(0, reservedBytes - allocatedBytes);
        memory.release(unused);
        reservedBytes -= unused;
        state = result;
        onRoom = null;
        flush();
        readers.clear();
    }

    // ---- references

    /** Adds a reference for a caller that has one already. */
    void retain() {
        references.incrementAndGet();
    }

    /** Returns false if the body has been freed. */
    boolean tryRetain() {
        return references.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    void release() {
        if (references.decrementAndGet() == 0) {
            freeAll();
        }
    }

    private synchronized void freeAll() {
        for (Chunk chunk = origin.next; chunk != null; chunk = chunk.next) {
            free(chunk);
        }
        memory.release(reservedBytes);
    }

    // ---- readers

    /**
     * Returns null if the body has been freed, is broken or has overflowed.
     *
     * @param wake runs on the writer's thread after {@link Reader#await}
     */
    @Nullable
    Reader open(Runnable wake) {
        // Nothing changes a complete body that has not overflowed, so hits take no lock.
        if (state == State.COMPLETE) {
            return !overflowed && tryRetain() ? new Reader(origin, wake) : null;
        }
        synchronized (this) {
            if (overflowed || state == State.BROKEN || !tryRetain()) {
                return null;
            }
            Reader reader = new Reader(origin, wake);
            if (state == State.FILLING) {
                readers.add(reader);
            }
            return reader;
        }
    }

    /** One client's place in the body. Threading: one thread. */
    final class Reader {

        private final Runnable wake;
        private Chunk chunk;
        private volatile long position;
        /** Guarded by the body. */
        private boolean waiting;

        private Reader(Chunk origin, Runnable wake) {
            this.chunk = origin;
            this.wake = wake;
        }

        long position() {
            return position;
        }

        /** A second place, at the start of a body of known length. It is valid while this one is, and is not closed. */
        Reader fromStart() {
            return new Reader(origin, wake);
        }

        /** The next bytes, which are valid until {@link #skip} passes them; null if there are none now. */
        @Nullable
        ByteBuf peek(long maxBytes) {
            long end = available;
            if (position >= end) {
                return null;
            }
            while (position >= chunk.end) {
                chunk = Objects.requireNonNull(chunk.next);
            }
            long count = Math.min(maxBytes, Math.min(end, chunk.end) - position);
            return Objects.requireNonNull(chunk.data).slice((int) (position - chunk.start), (int) count);
        }

        @SuppressWarnings("NonAtomicVolatileUpdate") // Only the reader's thread writes it.
        void skip(long bytes) {
            position += bytes;
            if (overflowed) {
                resumeWriter();
            }
        }

        /** Why {@link #peek} has nothing; null if it has more by now. While the body is filling, a wake-up follows. */
        @Nullable
        State await() {
            synchronized (StoredBody.this) {
                waiting = position >= available;
                return !waiting ? null : stalled && state == State.FILLING ? State.STALLED : state;
            }
        }

        void close() {
            if (state == State.FILLING) {
                synchronized (StoredBody.this) {
                    readers.remove(this);
                }
                resumeWriter();
            }
            release();
        }
    }

    private synchronized void resumeWriter() {
        Runnable resume = onRoom;
        if (resume != null && freePassed()) {
            onRoom = null;
            resume.run();
        }
    }
}
