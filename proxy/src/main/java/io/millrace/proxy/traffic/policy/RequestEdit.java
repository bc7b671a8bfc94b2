package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.traffic.wire.HeaderName;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A change to a request that is about to be forwarded. It runs on the event loop and must not block. */
@NullMarked
public interface RequestEdit {

    /** Goes before the edits of a route that reads {@link Request#backendHead} during or after them. */
    RequestEdit KEEP_BACKEND_HEAD = Request::backendHead;

    void apply(Request request);

    /** Applies it without counting it, if it is the listener's. */
    default void preview(Request request) {}

    /** See {@link RequestFilter#needsRecord}. */
    default boolean needsRecord() {
        return false;
    }

    /** The headers that a route's own edits forward as the client sent them, even if a login fills them elsewhere. */
    default List<HeaderName> passedOn() {
        return List.of();
    }
}
