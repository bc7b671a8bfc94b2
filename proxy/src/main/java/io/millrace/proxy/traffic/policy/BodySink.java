package io.millrace.proxy.traffic.policy;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** Takes the result of one {@link BodySource#read}: exactly one call. Threading: any thread. */
@NullMarked
public interface BodySink {

    /**
     * The next piece: the readable bytes of a direct buffer of any size. Its indexes do not move, so it may be shared.
     *
     * <p>Ownership: takes one reference, even if the client has left.
     */
    void write(ByteBuf data);

    /** Ends a body of unknown length. A body with a length ends with its last byte, so there this is a failure. */
    void end();

    /** The body cannot be completed. The client gets 500, or sees that the response is cut short. */
    void fail();
}
