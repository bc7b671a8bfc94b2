package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferSink;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http3.Http3ServerConnectionHandler;
import io.netty.handler.codec.quic.Quic;
import io.netty.handler.codec.quic.QuicConnectionIdGenerator;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes each datagram to its connection. The kernel picks a socket by the client's address, which can change, and after
 * an upgrade the socket belongs to another process. So a connection ID names where its connection lives:
 *
 * <pre>
 * process (4 bytes) | worker (2) | server (4) | random (10)
 * </pre>
 *
 * A successor reads only the first field, so later releases must keep that and the length.
 *
 * <p>Threading: any.
 */
@NullMarked
public final class QuicRouter {
    private static final int WORKER_OFFSET = 4;
    private static final int SERVER_OFFSET = 6;

    private final int process;
    private final List<QuicWorker> workers;
    private final UpgradeRelay relay;

    public QuicRouter(Workers workers, Inheritance inheritance) {
        this(workers, inheritance, new SecureRandom());
    }

    private QuicRouter(Workers workers, Inheritance inheritance, SecureRandom random) {
        this.process = random.nextInt();
        this.workers = workers.all().stream().map(QuicWorker::new).toList();
        this.relay = new UpgradeRelay(process, random, inheritance, this::routeRelayed);
    }

    /** Loads the native library. Returns why it cannot be loaded, or null. */
    public static @Nullable String unavailability() {
        // The constructor that limits reserved frames is the newest part of Netty that HTTP/3 needs.
        if (Stream.of(Http3ServerConnectionHandler.class.getConstructors())
                .noneMatch(each -> each.getParameterCount() == 8)) {
            return "the Netty on the class path is too old";
        }
        return Quic.isAvailable() ? null : String.valueOf(Quic.unavailabilityCause());
    }

    QuicWorker of(Worker worker) {
        return workers.get(worker.index());
    }

    ByteBuffer newId(Worker worker, int server) {
        return QuicConnectionIdGenerator.randomGenerator()
                .newId(PacketHeader.ID_BYTES)
                .putInt(0, process)
                .putShort(WORKER_OFFSET, (short) worker.index())
                .putInt(SERVER_OFFSET, server);
    }

    /**
     * Returns false if neither this process nor a predecessor has made the datagram's connection ID.
     *
     * @param current the worker of the calling thread, if it is one
     */
    boolean route(@Nullable QuicWorker current, InetSocketAddress from, InetSocketAddress to, ByteBuf datagram) {
        int id = PacketHeader.idIndex(datagram);
        if (id == PacketHeader.NONE) {
            return false;
        }
        if (datagram.getInt(id) != process) {
            return current != null && relay.forward(datagram.getInt(id), from, to, datagram);
        }
        int index = datagram.getUnsignedShort(id + WORKER_OFFSET);
        int server = datagram.getInt(id + SERVER_OFFSET);
        if (current != null && index == current.worker.index()) {
            current.receive(server, from, to, datagram);
        } else if (index < workers.size()) {
            workers.get(index).receiveLater(server, from, to, datagram);
        }
        return true;
    }

    private void routeRelayed(InetSocketAddress from, InetSocketAddress to, ByteBuf datagram) {
        route(null, from, to, datagram);
    }

    /** Tells a successor where to send the datagrams of this process's connections. */
    public void offer(TransferSink successor) throws IOException {
        relay.offer(successor);
    }

    /** Done once no predecessor needs its datagrams any more. */
    public CompletableFuture<Void> predecessorsEnded() {
        return relay.predecessorsEnded();
    }

    public void close() {
        relay.close();
    }
}
