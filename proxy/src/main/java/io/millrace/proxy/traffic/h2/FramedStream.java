package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Footprint;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One stream of HTTP/2 or HTTP/3, as its user drives it. Threading: the connection's worker. */
@NullMarked
public interface FramedStream {
    /** False once both sides have ended it, or one has reset it. */
    boolean open();

    /** Whether the peer has sent all. */
    boolean remoteEnded();

    /** Whether {@link #sendEnd} was called. Some data may still wait. */
    boolean localEnded();

    /** Whether something waits for the peer's flow control. */
    boolean hasUnsent();

    /** Whether data waits for flow control or the socket, here or at its source. */
    boolean waitsToSend();

    /** Whether data waits for a TCP socket alone, with open windows. */
    default boolean waitsForSocket() {
        return false;
    }

    /** How much it can send now without queueing. */
    int sendWindowBytes();

    /** The bytes that wait for flow control. */
    int unsentBytes();

    /** Adds what it holds to the current part of {@code footprint}. */
    void measureUnsent(Footprint footprint);

    /** Sends the next {@code bytes} of {@code source}, which remains the caller's. */
    void sendData(ByteBuf source, int bytes);

    /** Ends this side, after all that waits. {@code trailers} are whole lines. */
    void sendEnd(byte @Nullable [] trailers, int trailersLength);

    /** Whether more may be sent. If not, a callback follows when that changes. */
    boolean writable();

    /** Sends what was written, at the end of the worker's turn. */
    void flush();

    /** Lets the peer send as many bytes again. */
    void consumed(int bytes);

    /** The same for bytes that nobody wants, which do not make the window grow. */
    default void discarded(int bytes) {
        consumed(bytes);
    }

    /** Ends both directions at once, without an event. It counts against the peer unless this side failed or was done. */
    default void reset(ErrorCode code) {
        reset(code, code != ErrorCode.INTERNAL_ERROR && code != ErrorCode.NO_ERROR);
    }

    /** As {@link #reset(ErrorCode)}; {@code provoked} is whether it counts against the peer. */
    void reset(ErrorCode code, boolean provoked);
}
