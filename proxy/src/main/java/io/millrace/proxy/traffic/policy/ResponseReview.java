package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.traffic.wire.ResponseHead;
import org.jspecify.annotations.NullMarked;

/** A last step on the final head of one response, which may take time. The client gets nothing meanwhile. */
@NullMarked
@FunctionalInterface
public interface ResponseReview {
    /** Called on the worker. The review may edit {@code head} there until it reports to {@code listener}. */
    void start(ResponseHead head, Listener listener);

    /** Gets the result at most once, on the worker, and possibly within {@link #start}. */
    @FunctionalInterface
    interface Listener {
        void onReviewed(boolean passed);
    }
}
