package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.loop.Worker;
import io.netty.handler.codec.quic.QuicChannel;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the {@linkplain DelayedAck delayed acknowledgements} that no response has carried in time.
 *
 * <p>Threading: one worker. Limits: one entry for each connection.
 */
@NullMarked
final class AckTimer {
    /** Clients allow for quiche's max_ack_delay of 25 ms. The rest is for a busy worker. */
    private static final long LONGEST_DELAY_MILLIS = 15;

    private static final Logger LOG = LoggerFactory.getLogger(AckTimer.class);

    /** Netty has no public way to make a connection send. Null if it does not allow access. */
    private static final @Nullable MethodHandle SEND = findSend();

    private final Worker worker;
    private final Set<QuicConnection> waiting = new LinkedHashSet<>();
    private boolean completingReads;

    AckTimer(Worker worker) {
        this.worker = worker;
    }

    private static @Nullable MethodHandle findSend() {
        try {
            Class<?> channel = Class.forName(QuicChannel.class.getPackageName() + ".QuicheQuicChannel");
            return MethodHandles.privateLookupIn(channel, MethodHandles.lookup())
                    .findVirtual(channel, "connectionSendAndFlush", MethodType.methodType(void.class))
                    .asType(MethodType.methodType(void.class, QuicChannel.class));
        } catch (ReflectiveOperationException e) {
            LOG.debug("cannot delay QUIC acknowledgements with this build of Netty", e);
            return null;
        }
    }

    /** Only the sends that follow a turn's reads may wait. Those of quiche's timers never do. */
    void completingReads(boolean now) {
        completingReads = now;
    }

    /** Returns false if the connection must send now. */
    boolean tryDelay(QuicConnection connection) {
        if (SEND == null || !completingReads) {
            return false;
        }
        if (waiting.isEmpty()) {
            var unused = worker.loop().schedule(this::onDue, LONGEST_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
        waiting.add(connection);
        return true;
    }

    private void onDue() {
        List<QuicConnection> due = List.copyOf(waiting);
        waiting.clear();
        for (QuicConnection connection : due) {
            try {
                if (SEND != null && connection.delaysAck()) {
                    SEND.invokeExact(connection.channel());
                }
            } catch (Throwable fault) {
                connection.fail(fault);
            }
        }
    }
}
