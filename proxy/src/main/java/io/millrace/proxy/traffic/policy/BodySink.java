package io.millrace.proxy.traffic.policy;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** Takes the result of one {@link BodySource#read}. Threading: any thread. */
@NullMarked
public interface BodySink {

    /** Takes ownership of the next piece, a direct buffer that is not empty, even if the client has left. */
    void write(ByteBuf data);

    /** The body cannot be completed. The client gets 500, or sees that the response is cut short. */
    void fail();
}
