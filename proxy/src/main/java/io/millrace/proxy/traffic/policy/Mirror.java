package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Pool;
import org.jspecify.annotations.NullMarked;

/**
 * A policy that has copies of requests sent to a second pool. It decides which, and bounds what they hold.
 *
 * <p>Threading: all workers. Each copy that is admitted ends with one call of {@link #onEnd}.
 */
@NullMarked
public interface Mirror {
    /** How a copy has ended. */
    enum Result {
        /** Also if the response was cut off, as an endless one always is. */
        RESPONDED,
        /** The pool gave no response. */
        FAILED,
        /** It was given up for want of room, or because the body of the original did not arrive whole. */
        ABORTED
    }

    /** Whether to copy a request that goes to the pool {@code chosen} now. */
    boolean admit(Request request, Pool chosen);

    Pool pool();

    /** How long a copy may go on after the original has ended. */
    long timeoutNanos();

    /** Takes room for body bytes that wait for the pool. Returns false if there is none. */
    boolean reserve(long bytes);

    void release(long bytes);

    /** A copy is over, and holds nothing any more. */
    void onEnd(Result result);

    /** Both a copy and its original have ended with a status. */
    void compare(int originalStatus, int copyStatus);
}
