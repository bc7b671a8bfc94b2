package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.FirstCheckWait;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.UdpPort;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The datagrams of one listener on one worker that wait for their pool's first health check results, or for its
 * change of tiers, in arrival order.
 *
 * <p>Threading: its worker. Limits: {@value #MAX_DATAGRAMS} datagrams and {@value #MAX_BYTES} bytes, for as long as a
 * {@link FirstCheckWait} lasts.
 */
@NullMarked
@SuppressWarnings("ReferenceEquality") // Ports and routings are identities.
final class HeldDatagrams {

    private static final int MAX_DATAGRAMS = 1024;
    private static final int MAX_BYTES = 256 * 1024;

    /** Takes a datagram that is released. The payload is lent for the call. */
    interface Forwarder {
        void forward(UdpPort port, InetSocketAddress from, InetSocketAddress to, ByteBuf payload);
    }

    private record Datagram(UdpPort port, InetSocketAddress from, InetSocketAddress to, ByteBuffer payload) {}

    private final Worker worker;
    private final Supplier<UdpSettings> settings;
    private final UdpCounters counters;
    private final Forwarder forwarder;
    private List<Datagram> datagrams = new ArrayList<>();
    private int bytes;

    /** Null while no retry is scheduled. */
    private @Nullable FirstCheckWait wait;

    /** The routing under which the oldest datagram found no endpoint. */
    private @Nullable Object routing;

    HeldDatagrams(Worker worker, Supplier<UdpSettings> settings, UdpCounters counters, Forwarder forwarder) {
        this.worker = worker;
        this.settings = settings;
        this.counters = counters;
        this.forwarder = forwarder;
    }

    /**
     * Keeps a copy of a datagram. Returns false if there is no room.
     *
     * @param triedRouting the pool's routing from before the pick that failed; null to retry under any routing
     */
    boolean tryHold(
            Pool pool,
            @Nullable Object triedRouting,
            UdpPort port,
            InetSocketAddress from,
            InetSocketAddress to,
            ByteBuf payload) {
        if (datagrams.size() == MAX_DATAGRAMS || bytes + payload.readableBytes() > MAX_BYTES) {
            return false;
        }
        if (wait == null) {
            wait = new FirstCheckWait(worker, pool, this::retry);
            wait.tryWait();
        }
        if (datagrams.isEmpty()) {
            routing = triedRouting;
        }
        bytes += payload.readableBytes();
        ByteBuffer copy = ByteBuffer.allocate(payload.readableBytes());
        payload.getBytes(payload.readerIndex(), copy);
        datagrams.add(new Datagram(port, from, to, copy.flip()));
        return true;
    }

    /** Forwards what is held if the pool has a new routing. Datagrams that still find no endpoint are held again. */
    void releaseIfRouted(Pool pool) {
        if (!datagrams.isEmpty() && routing != pool.routing()) {
            release();
        }
    }

    private void release() {
        for (Datagram datagram : takeAll()) {
            ByteBuf payload = worker.allocator().directBuffer(datagram.payload().remaining());
            try {
                forwarder.forward(
                        datagram.port(), datagram.from(), datagram.to(), payload.writeBytes(datagram.payload()));
            } finally {
                payload.release();
            }
        }
    }

    /** Drops the datagrams of a port that is closed. */
    void drop(UdpPort port) {
        for (Datagram datagram : takeAll()) {
            if (datagram.port() == port) {
                counters.drop(Drop.STOPPING);
            } else {
                bytes += datagram.payload().remaining();
                datagrams.add(datagram);
            }
        }
    }

    private void retry() {
        UdpSettings current = settings.get();
        if (current.route() == null) {
            releaseIfRouted(current.pool());
        } else {
            release();
        }
        if (datagrams.isEmpty() || wait == null || !wait.tryWait()) {
            takeAll().forEach(expired -> counters.drop(Drop.NO_ENDPOINT));
            wait = null;
        }
    }

    private List<Datagram> takeAll() {
        List<Datagram> all = datagrams;
        datagrams = new ArrayList<>();
        bytes = 0;
        return all;
    }
}
