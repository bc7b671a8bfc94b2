package io.millrace.proxy.feature.cache;

import io.millrace.proxy.traffic.http.Failure;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a {@link Fill} reports to the requests that wait for it. For a follower, all but {@link Begun} end the wait. */
@NullMarked
sealed interface FillEvent {

    /** Null if it brings no response. The fill holds a reference to the body while it reports the event. */
    default @Nullable StoredResponse response() {
        return null;
    }

    /** Keeps the body until the follower has run, since the store may free it at any time. */
    default void sendTo(FillMachine.Follower follower) {
        StoredResponse response = response();
        if (response == null) {
            follower.tryExecute(() -> follower.onEvent(this));
            return;
        }
        response.body.retain();
        Runnable task = () -> {
            try {
                follower.onEvent(this);
            } finally {
                response.body.release();
            }
        };
        if (!follower.tryExecute(task)) {
            response.body.release();
        }
    }

    /** The head of a response that is being stored. Followers cannot rely on its body yet. */
    record Begun(StoredResponse response) implements FillEvent {}

    /**
     * A response in the cache's memory, whose body may be read.
     *
     * @param age the backend's Age header, which the client that asked gets as it is
     * @param stored false for a confirmed response whose new headers are only for the client that asked
     */
    record Arrived(
            StoredResponse response,
            int backendStatus,
            @Nullable String age,
            boolean stored) implements FillEvent {}

    /** A response that is only for the client that asked. */
    record Unshared(int backendStatus) implements FillEvent {}

    record Failed(Failure failure) implements FillEvent {}

    /** The fill goes on, but is not worth waiting for. */
    enum Delayed implements FillEvent {
        /** The head takes far longer than usual, and a stale response may replace it. */
        OVERDUE,
        /** The head is late, or the body hardly moves. Another request may do better. */
        STALLED,
        /** The body keeps arriving, but followers cannot stream it. */
        STREAMING
    }
}
