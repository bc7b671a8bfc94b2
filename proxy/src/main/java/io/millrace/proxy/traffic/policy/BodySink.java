package io.millrace.proxy.traffic.policy;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Takes the result of one {@link BodySource#read}: one of the first three calls. Threading: any thread. */
@NullMarked
public interface BodySink {

    /**
     * The next piece: the readable bytes of a direct buffer of any size. Its indexes do not move, so it may be shared.
     *
     * <p>Ownership: takes one reference, even if the client has left.
     */
    void write(ByteBuf data);

    /** Ends the read without data. The next one follows when the client has room. */
    void readAgain();

    /** The body cannot be completed. The client gets 500, or sees that the response is cut short. */
    void fail();

    /** The size of a piece that is sent at once, so that its buffer is not held. Only from within the read. */
    int pieceBytes();

    /** The way to send the body with {@code sendfile}; null if the connection has none. Only from within the read. */
    @Nullable
    FileSink fileSink();
}
