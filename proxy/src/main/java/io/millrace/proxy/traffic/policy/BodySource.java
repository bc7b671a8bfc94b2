package io.millrace.proxy.traffic.policy;

import org.jspecify.annotations.NullMarked;

/** The streamed body of a {@link LocalResponse}. All methods are called on the event loop and must not block. */
@NullMarked
public interface BodySource {

    /** Asks for the next piece, which the source passes to {@code sink} now or later. One read is open at a time. */
    void read(BodySink sink);

    /** Called exactly once, also if the body is not sent. A read may still be open. */
    void close();

    /** The memory that only this body holds, with the piece that it passed last. */
    default int heldBytes() {
        return 0;
    }
}
