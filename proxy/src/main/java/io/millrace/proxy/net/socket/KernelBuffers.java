package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.SocketMemory;
import io.millrace.proxy.net.loop.Worker;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the kernel's buffers of one TCP socket, and reports what they hold to {@link SocketMemory}.
 *
 * <p>SO_SNDBUF and SO_RCVBUF would slow a long round trip, because most hosts cap them at 208 KiB. So the kernel still
 * tunes both buffers. Only untransmitted data is limited, and the receive buffer is locked once it is large enough. It
 * never shrinks, since the kernel would drop data for which it has offered a window.
 *
 * <p>Threading: the socket's worker.
 */
@NullMarked
final class KernelBuffers extends Deadline {

    /** The traffic after which a socket gets these limits, and between two checks while its buffer may grow. */
    static final int CHECK_BYTES = 32 * 1024;

    /** The kernel reports room at half of this, so a whole read then fits and none of it waits in the process. */
    private static final int MIN_UNTRANSMITTED_BYTES = 2 * EpollShare.RECEIVE_BYTES;

    /** The socket has room only while fewer bytes than this option's value are not transmitted yet. */
    static final int TCP_NOTSENT_LOWAT = 25;

    /** Since Linux 5.14. */
    static final int SO_BUF_LOCK = 72;

    private static final int SOCK_RCVBUF_LOCK = 2;
    private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final Logger LOG = LoggerFactory.getLogger(KernelBuffers.class);

    private final Worker worker;
    private final TcpSocket owner;
    private final Socket socket;
    private final SocketInfo info;
    private final ReceiveRoundTrip roundTrip = new ReceiveRoundTrip();

    private long heldBytes;
    private long progressMark;
    private long progressNanos;
    /** The socket's traffic, halved after each {@link #SAMPLE_NANOS}. */
    private long recentBytes;

    private long halvedNanos;
    private int receiveBufferBytes;
    private int inFlightBytes;
    private int untransmittedLimitBytes;

    /** Unknown at first, because an upgrade passes sockets on with their options. */
    private int lock = -1;

    private boolean sampling;
    private boolean excess;
    private boolean fastReceiver;

    KernelBuffers(Worker worker, TcpSocket owner, Socket socket) {
        this.worker = worker;
        this.owner = owner;
        this.socket = socket;
        this.info = SocketInfo.of(worker);
    }

    /** The value of {@link #TCP_NOTSENT_LOWAT}; 0 for the system's default. */
    int untransmittedLimitBytes() {
        return untransmittedLimitBytes;
    }

    /** Follows writes. One round trip's worth of waiting data keeps a fast link busy. */
    void limitSendQueue(int sentBytes) {
        int needed = Math.max(MIN_UNTRANSMITTED_BYTES, memory().isShort() ? 0 : inFlightBytes);
        int wanted = Math.max(needed, countTraffic(sentBytes));
        if (wanted != untransmittedLimitBytes) {
            untransmittedLimitBytes = wanted;
            try {
                socket.setIntOpt(TcpCounts.LEVEL_TCP, TCP_NOTSENT_LOWAT, wanted);
            } catch (IOException e) {
                logUnsupported(e);
            }
        }
    }

    /** Returns the buffer size that the socket's speed has earned. */
    private int countTraffic(int bytes) {
        long periods = (worker.ranNanos() - halvedNanos) / SAMPLE_NANOS;
        halvedNanos += periods * SAMPLE_NANOS;
        recentBytes = (recentBytes >> Math.min(periods, Long.SIZE - 1)) + bytes;
        return (int) memory().fastTransferBytes(recentBytes);
    }

    /** Measures the buffers from now on, until they are nearly empty. */
    void watch() {
        if (!sampling) {
            sampling = true;
            progressNanos = worker.coarseNanos();
            worker.setDeadline(this, SAMPLE_NANOS);
        }
    }

    /** Follows reads, because that is when the kernel enlarges the buffer. */
    void limitReceiveBuffer(int receivedBytes) {
        try {
            boolean due = roundTrip.isDue(worker.ranNanos());
            if (due || lock != SOCK_RCVBUF_LOCK) {
                info.readMemory(socket);
                // Growth counts as used until the next sample, so that a burst of transfers sees its own effect.
                int grownBytes = receiveBufferBytes == 0 ? 0 : info.receiveBufferBytes() - receiveBufferBytes;
                receiveBufferBytes = info.receiveBufferBytes();
                hold(heldBytes + Math.max(0, grownBytes));
            }
            if (due) {
                info.readRoundTrips(socket);
                boolean keptUp = info.receiveQueueBytes() < CHECK_BYTES && info.dataJustArrived();
                roundTrip.sample(info.minRttMicros(), info.receiveRttMicros(), keptUp, worker.ranNanos());
            }
            int earnedBytes = countTraffic(receivedBytes);
            boolean grows = receiveBufferBytes < memory().receiveLimitBytes(roundTrip.micros());
            if (!grows && receiveBufferBytes < earnedBytes) {
                // Only a splice takes so much at once. Other reads gain nothing from a larger buffer.
                boolean spliced = receivedBytes >= CHECK_BYTES + EpollShare.RECEIVE_BYTES;
                fastReceiver = fastReceiver || (spliced && memory().tryAddFastReceiver());
                grows = fastReceiver;
            }
            int wanted = grows ? 0 : SOCK_RCVBUF_LOCK;
            if (wanted != lock) {
                lock = wanted;
                socket.setIntOpt(SocketInfo.SOL_SOCKET, SO_BUF_LOCK, wanted);
            }
        } catch (IOException e) {
            logUnsupported(e);
        }
    }

    @Override
    protected void onDeadline() {
        stopSampling();
        try {
            if (owner.open()) {
                sample();
            }
        } catch (IOException e) {
            logUnsupported(e);
        }
    }

    private void sample() throws IOException {
        info.readMemory(socket);
        long bytes = owner.pipedBytes() + info.receiveQueueBytes() + info.sendQueueBytes();
        if (bytes < CHECK_BYTES) {
            return;
        }
        inFlightBytes = info.sendQueueBytes() - info.untransmittedBytes(socket);
        TcpCounts counts = info.counts(socket);
        long mark = counts.sent() + counts.received() - info.receiveQueueBytes();
        if (mark != progressMark) {
            progressMark = mark;
            progressNanos = worker.coarseNanos();
        }
        excess = !memory().admits(bytes);
        hold(bytes);
        sampling = true;
        worker.setDeadline(this, SAMPLE_NANOS);
    }

    void measure(Footprint footprint) {
        if (heldBytes > 0) {
            footprint.addSocketBuffers(heldBytes, progressNanos, excess);
        }
    }

    /** Stops measuring. It must follow the socket's close. */
    void release() {
        stopSampling();
        if (fastReceiver) {
            fastReceiver = false;
            memory().removeFastReceiver();
        }
    }

    private void stopSampling() {
        worker.cancelDeadline(this);
        hold(0);
        inFlightBytes = 0;
        sampling = false;
        excess = false;
    }

    private void hold(long bytes) {
        memory().add(excess, bytes - heldBytes);
        heldBytes = bytes;
    }

    private SocketMemory memory() {
        return worker.memory().sockets();
    }

    private static void logUnsupported(IOException cause) {
        LOG.debug("cannot limit or measure a socket's buffers", cause);
    }
}
