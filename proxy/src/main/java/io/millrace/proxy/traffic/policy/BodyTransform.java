package io.millrace.proxy.traffic.policy;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** Changes the body of one response while it streams. Threading: the event loop. */
@NullMarked
public interface BodyTransform {

    /** Where the result goes. */
    interface Output {

        /** Sends the readable bytes of a direct buffer, which remains the caller's. */
        void write(ByteBuf data);
    }

    /** Consumes the next {@code bytes} of {@code in}. */
    void write(ByteBuf in, int bytes, Output out);

    /** No more input is available for now, so nothing may be held back. */
    void flush(Output out);

    /** The body is complete. */
    void finish(Output out);

    /** Called exactly once, after {@link #finish} or when the response is abandoned. */
    void close();

    /** The memory that it holds, for the node's budget. */
    int heldBytes();
}
