package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.util.collection.IntObjectHashMap;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** What the QUIC ports of one worker share. Threading: that worker, except {@link #receiveLater}. */
@NullMarked
final class QuicWorker {
    /** Beyond so many handshakes, in progress or begun in one second, new clients must prove their address. */
    static final int UNPROVEN_AT_ONCE = 64;

    private static final int UNPROVEN_PER_SECOND = 256;
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Of datagrams that other threads have handed over. More are dropped, as by a full socket. */
    private static final int MAX_QUEUED_BYTES = 4 << 20;

    private static final int QUEUED_OVERHEAD_BYTES = 256;

    final Worker worker;
    final RetryTokens tokens = new RetryTokens(new SecureRandom());
    private final IntObjectHashMap<QuicServer> servers = new IntObjectHashMap<>();
    private final AtomicInteger queuedBytes = new AtomicInteger();
    private int lastNumber;
    private int handshakes;
    private int begunThisSecond;
    private long secondNanos = NanoClock.now();

    QuicWorker(Worker worker) {
        this.worker = worker;
    }

    CodecBuffers buffers() {
        return worker.shared(CodecBuffers.class, CodecBuffers::new);
    }

    /** Returns the server's number for its connection IDs. */
    int add(QuicServer server) {
        servers.put(++lastNumber, server);
        return lastNumber;
    }

    void remove(int number) {
        servers.remove(number);
    }

    void receive(int number, InetSocketAddress from, InetSocketAddress to, ByteBuf datagram) {
        QuicServer server = servers.get(number);
        if (server != null && server.serves(to)) {
            server.receive(from, datagram);
        }
    }

    /** As {@link #receive}, from any thread. The datagram remains the caller's. */
    void receiveLater(int number, InetSocketAddress from, InetSocketAddress to, ByteBuf datagram) {
        int bytes = datagram.readableBytes() + QUEUED_OVERHEAD_BYTES;
        if (queuedBytes.addAndGet(bytes) > MAX_QUEUED_BYTES) {
            queuedBytes.addAndGet(-bytes);
            return;
        }
        ByteBuf copy = worker.allocator().directBuffer(datagram.readableBytes()).writeBytes(datagram.duplicate());
        boolean queued = worker.tryExecute(() -> {
            queuedBytes.addAndGet(-bytes);
            try {
                receive(number, from, to, copy);
            } finally {
                copy.release();
            }
        });
        if (!queued) {
            copy.release();
        }
    }

    boolean busy() {
        if (worker.coarseNanos() - secondNanos >= SECOND_NANOS) {
            secondNanos = worker.coarseNanos();
            begunThisSecond = 0;
        }
        return handshakes >= UNPROVEN_AT_ONCE || begunThisSecond >= UNPROVEN_PER_SECOND;
    }

    void onHandshakeBegun() {
        handshakes++;
        begunThisSecond++;
    }

    void onHandshakeEnded() {
        handshakes--;
    }
}
