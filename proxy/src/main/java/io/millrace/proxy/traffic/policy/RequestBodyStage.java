package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Pool;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sees a request's body once, before the backend does, and may reject it. Threading: the request's worker. */
@NullMarked
public interface RequestBodyStage {
    /** A route's source of stages, which all workers share. */
    interface Factory {
        /** Called after the header edits, and before an endpoint of {@code pool} is picked. Returns null for none. */
        @Nullable
        RequestBodyStage open(Request request, Pool pool, boolean bodyFollows);

        /** Whether a body that is being buffered, and has no stages yet, is too large with {@code totalBytes}. */
        default boolean rejects(Request request, long totalBytes) {
            return false;
        }
    }

    /**
     * Sees the next {@code bytes} of {@code source}, which bring the body to {@code totalBytes}, and leaves them unread.
     * Returns false to reject the body as too large; later stages then do not see them.
     */
    boolean onData(Request request, ByteBuf source, int bytes, long totalBytes);

    /** Whether the rest of a body of known length may pass unseen, inside the kernel. All stages must agree. */
    boolean allowSplice();

    /** The body is complete. {@code trailers} are whole lines, valid only during the call. */
    default void onBodyEnd(byte @Nullable [] trailers, int trailersLength) {}

    /** No more of the body is available for now. */
    default void flush() {}

    /** The backend call is over, however it ended. Called once. {@code status} is 0 if there was no response. */
    default void close(int status) {}
}
