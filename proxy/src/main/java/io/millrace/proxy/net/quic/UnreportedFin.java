package io.millrace.proxy.net.quic;

import io.netty.handler.codec.quic.QuicStreamChannel;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the end of a stream that quiche has received but does not report.
 *
 * <p>Why: if the first FIN comes on a retransmission of data that was already read, quiche records and acknowledges it, but
 * does not make the stream readable. Netty has no public way to ask for it. Threading: the stream's event loop.
 */
@NullMarked
public final class UnreportedFin {

    private static final Logger LOG = LoggerFactory.getLogger(UnreportedFin.class);

    /** Null with a version of Netty that lacks these members. */
    private static final @Nullable UnreportedFin INSTANCE = find();

    private final Field connection;
    private final Method address;
    private final Method finished;
    private final Method read;
    private final Field finReceived;
    private final Field inputShutdown;

    private UnreportedFin() throws ReflectiveOperationException {
        Class<?> parent = codecClass("QuicheQuicChannel");
        Class<?> stream = codecClass("QuicheQuicStreamChannel");
        connection = parent.getDeclaredField("connection");
        address = parent.getDeclaredMethod("connectionAddressChecked", connection.getType());
        finished = codecClass("Quiche").getDeclaredMethod("quiche_conn_stream_finished", long.class, long.class);
        read = stream.getDeclaredMethod("readable");
        finReceived = stream.getDeclaredField("finReceived");
        inputShutdown = stream.getDeclaredField("inputShutdown");
        AccessibleObject.setAccessible(
                new AccessibleObject[] {connection, address, finished, read, finReceived, inputShutdown}, true);
    }

    private static Class<?> codecClass(String name) throws ClassNotFoundException {
        return Class.forName(QuicStreamChannel.class.getPackageName() + "." + name);
    }

    private static @Nullable UnreportedFin find() {
        try {
            return new UnreportedFin();
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            LOG.warn("HTTP/3 uploads can time out after packet loss with this build of Netty: {}", e.toString());
            return null;
        }
    }

    /**
     * If the stream has ended, its handler gets the usual events. The caller must know that no data is missing, because a reset
     * after a gap and a FIN looks the same. Do not call this from within the handler's events.
     */
    public static void deliver(QuicStreamChannel stream) {
        if (INSTANCE != null && awaitsInput(stream)) {
            try {
                INSTANCE.deliverIfFinished(stream);
            } catch (ReflectiveOperationException e) {
                stream.pipeline().fireExceptionCaught(Objects.requireNonNullElse(e.getCause(), e));
            }
        }
    }

    private static boolean awaitsInput(QuicStreamChannel stream) {
        return stream.isActive() && !stream.isInputShutdown() && stream.config().isAutoRead();
    }

    private void deliverIfFinished(QuicStreamChannel stream) throws ReflectiveOperationException {
        Object quiche = address.invoke(null, connection.get(stream.parent()));
        if ((boolean) finished.invoke(null, quiche, stream.streamId())) {
            // This reports an ordinary FIN or reset that is still waiting.
            read.invoke(stream);
            if (awaitsInput(stream)) {
                finReceived.setBoolean(stream, true);
                inputShutdown.setBoolean(stream, true);
                read.invoke(stream);
            }
        }
    }
}
