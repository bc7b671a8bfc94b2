package io.millrace.proxy.feature.discovery;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Where the endpoints of one pool come from. Threading: one thread, which is interrupted to end it. */
@NullMarked
interface EndpointSource {
    /** The most endpoints of one pool. */
    int MAX_ENDPOINTS = 10_000;

    String TOO_MANY = "too many endpoints (expected: at most " + MAX_ENDPOINTS + " in a pool)";

    /**
     * Returns the complete set, or null if it has nothing to report yet. After the first call, a source that watches
     * blocks until a change or a confirmation, but never without a limit. Returning the same list again saves a
     * comparison.
     *
     * @throws IOException with a message for the operator, which holds no secret
     */
    @Nullable
    List<Instance> next() throws IOException, InterruptedException;

    /** Called before the first {@link #next}, with the endpoints that the pool begins with. */
    default void begin(List<Instance> initial) {}

    /** Whether the last set came from a server that has lost state. */
    default boolean restarted() {
        return false;
    }

    /** How long to wait before the next call, after one that has not failed. */
    default long pauseNanos() {
        return 0;
    }

    /** Releases its connection for good. Threading: any thread. */
    default void close() {}

    static void requireWithinLimit(int count) throws IOException {
        if (count > MAX_ENDPOINTS) {
            throw new IOException(TOO_MANY);
        }
    }
}
