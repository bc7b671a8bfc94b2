package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/** A change to a request that is about to be forwarded. It runs on the event loop and must not block. */
@NullMarked
public interface RequestEdit {

    void apply(Request request);

    /** See {@link RequestFilter#needsRecord}. */
    boolean needsRecord();
}
