package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.unix.SegmentedDatagramPacket;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Joins consecutive datagrams to one address, which the kernel or the network card splits again (UDP GSO). All but the
 * last must have the same size.
 *
 * <p>Threading: the channel's worker. Errors: some devices and routes refuse a batch. Its datagrams are then sent one
 * by one, and so are all others for a while.
 */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored")
final class SegmentBatch {
    /** Smaller datagrams would waste most of a buffer, and could exceed the kernel's 64 segments. */
    private static final int MIN_SEGMENT_BYTES = 1024;

    private static final int MAX_BYTES = 16 * 1024;
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Worker worker;
    private final DatagramChannel channel;
    private final BiConsumer<ByteBuf, InetSocketAddress> sendAlone;
    private final boolean supported;
    private @Nullable ByteBuf joined;
    private @Nullable InetSocketAddress recipient;
    private int segmentBytes;
    private boolean refused;
    private long refusedNanos;

    SegmentBatch(Worker worker, DatagramChannel channel, BiConsumer<ByteBuf, InetSocketAddress> sendAlone) {
        this.worker = worker;
        this.channel = channel;
        this.sendAlone = sendAlone;
        this.supported =
                worker.transport() == Transport.EPOLL && EpollDatagramChannel.isSegmentedDatagramPacketSupported();
    }

    boolean usable() {
        return supported && (!refused || worker.coarseNanos() - refusedNanos >= PAUSE_NANOS);
    }

    /** Copies a datagram that is not empty. The caller must {@link #write} before it flushes the channel. */
    void add(ByteBuf payload, InetSocketAddress to) {
        int bytes = payload.readableBytes();
        if (bytes > segmentBytes || !to.equals(recipient)) {
            write();
        }
        if (joined == null && bytes < MIN_SEGMENT_BYTES) {
            sendAlone.accept(payload, to);
            return;
        }
        if (joined == null) {
            joined = worker.spareBuffers().take(bytes);
            recipient = to;
            segmentBytes = bytes;
        } else if (bytes > joined.writableBytes()) {
            ByteBuf full = joined;
            joined = worker.spareBuffers().take(MAX_BYTES).writeBytes(full);
            worker.spareBuffers().giveBack(full);
        }
        joined.writeBytes(payload, payload.readerIndex(), bytes);
        if (bytes < segmentBytes || joined.readableBytes() + bytes > MAX_BYTES) {
            write();
        }
    }

    /** Passes what it has to the channel. */
    void write() {
        ByteBuf data = joined;
        if (data == null) {
            return;
        }
        joined = null;
        InetSocketAddress to = Objects.requireNonNull(recipient);
        int size = segmentBytes;
        if (data.readableBytes() == size) {
            sendAlone.accept(data, to);
            worker.spareBuffers().giveBack(data);
            return;
        }
        channel.write(new SegmentedDatagramPacket(data.retain(), size, to)).addListener(written -> {
            try {
                if (!written.isSuccess() && channel.isOpen()) {
                    onRefused(data, size, to);
                }
            } finally {
                worker.spareBuffers().giveBack(data);
            }
        });
    }

    private void onRefused(ByteBuf data, int size, InetSocketAddress to) {
        refused = true;
        refusedNanos = worker.coarseNanos();
        while (data.isReadable()) {
            sendAlone.accept(data.readSlice(Math.min(size, data.readableBytes())), to);
        }
    }
}
