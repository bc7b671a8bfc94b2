package io.millrace.plugin;

import org.jspecify.annotations.NullMarked;

/**
 * Reads and edits the heads of requests and responses. Many threads call it at once. If a call throws or takes longer than
 * the configured timeout, the client gets 500.
 */
@NullMarked
@FunctionalInterface
public interface HttpFilter {
    /** Decides on a request that has its route, before its body is read. */
    FilterResult onRequest(FilterRequest request) throws Exception;

    /**
     * Sees the response to a request that this filter has let proceed, just before the client does. It is not called for
     * every request, such as one whose client has left, so do not release resources here. Later releases may call it
     * for more responses, such as a WebSocket's 101.
     */
    default void onResponse(FilterRequest request, FilterResponse response) throws Exception {}

    /**
     * Whether the filter never waits for I/O, a lock or a long computation. It then runs on the threads that carry the
     * traffic, which is faster than its own thread pool. Read once.
     */
    default boolean nonBlocking() {
        return false;
    }

    /**
     * Whether the cache must treat requests as authenticated. Return false only if the filter never makes a backend's
     * response depend on who has asked. Read once.
     */
    default boolean authenticates() {
        return true;
    }

    /**
     * Called once, after its last request, when no configuration uses it any more. A call that timed out may still run. It
     * is interrupted after 3 seconds.
     */
    default void close() throws Exception {}
}
