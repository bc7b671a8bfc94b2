package io.millrace.proxy.traffic.h3;

import io.netty.handler.codec.quic.QuicStreamChannel;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The test that tells a cancelled stream from a blocked one.
 *
 * <p>Why: quiche forgets a stream after the client's STOP_SENDING, and Netty then queues its writes forever. Netty's
 * public capacity is the last valid one, which is 0 if the cancellation came with the request. Threading: the stream's event loop.
 */
@NullMarked
final class CancelledStreams {
    private static final Logger LOG = LoggerFactory.getLogger(CancelledStreams.class);

    /** Returns quiche's capacity for a stream, or a negative error code. Null if Netty does not allow access. */
    private static final @Nullable Method STREAM_CAPACITY = findStreamCapacity();

    private CancelledStreams() {}

    private static @Nullable Method findStreamCapacity() {
        try {
            Method method = Class.forName(QuicStreamChannel.class.getPackageName() + ".QuicheQuicChannel")
                    .getDeclaredMethod("streamCapacity", long.class);
            method.setAccessible(true);
            return method;
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            LOG.warn(
                    "a cancelled HTTP/3 request can last until its timeout with this build of Netty: {}", e.toString());
            return null;
        }
    }

    /** Whether the write that Netty has just queued on this stream can never complete. */
    static boolean isCancelled(QuicStreamChannel stream) {
        if (stream.bytesBeforeUnwritable() > 0) {
            return true;
        }
        try {
            return STREAM_CAPACITY != null && (long) STREAM_CAPACITY.invoke(stream.parent(), stream.streamId()) < 0;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read the capacity of a QUIC stream", e);
        }
    }
}
