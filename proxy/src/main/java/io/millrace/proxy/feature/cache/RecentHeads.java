package io.millrace.proxy.feature.cache;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.wire.ResponseHead;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The parsed heads of the whole responses that a worker has sent last, before any route has edited them. A popular
 * response has the same head for a second, and copying it costs less than building it.
 *
 * <p>Threading: one worker. Limits: {@value #SLOTS} heads of at most {@value #MAX_HEAD_BYTES} bytes.
 */
@NullMarked
final class RecentHeads implements AutoCloseable {
    private static final int SLOTS = 64;
    private static final int MAX_HEAD_BYTES = 2048;

    /** @param storedHeaders identifies the response without holding its body */
    private record Entry(Object storedHeaders, CacheHeaders added, ResponseHead head) {}

    private final @Nullable Entry[] entries = new Entry[SLOTS];

    static RecentHeads of(Worker worker) {
        return worker.shared(RecentHeads.class, unused -> new RecentHeads());
    }

    /** The result must not be edited, and is valid until the next {@link #put}. */
    @Nullable
    ResponseHead find(StoredResponse response, long bodyLength, CacheHeaders added) {
        Entry entry = entries[slot(response)];
        return entry != null
                        && entry.storedHeaders.equals(response.headers)
                        && entry.head.contentLength() == bodyLength
                        && entry.added.equals(added)
                ? entry.head
                : null;
    }

    /** Keeps a copy of {@code head}. */
    void put(StoredResponse response, CacheHeaders added, ResponseHead head) {
        if (head.length() <= MAX_HEAD_BYTES) {
            Entry old = entries[slot(response)];
            entries[slot(response)] =
                    new Entry(response.headers, added, old == null ? head.copy() : head.copyTo(old.head));
        }
    }

    private static int slot(StoredResponse response) {
        return System.identityHashCode(response) & (SLOTS - 1);
    }

    @Override
    public void close() {
        // The heads are on the heap.
    }
}
