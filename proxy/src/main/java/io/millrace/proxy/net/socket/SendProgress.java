package io.millrace.proxy.net.socket;

import io.millrace.proxy.net.loop.Footprint;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out whether the peer of a socket with a send queue still reads.
 *
 * <p>Why ask the kernel: it may buffer megabytes, and reports room only when a third of them has left. Until then a slow
 * reader looks like one that has stopped. Threading: the socket's worker.
 */
@NullMarked
final class SendProgress {
    private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    private long sentBytes;
    private long sampledNanos;
    private long progressNanos;
    private boolean progressed;

    SendProgress(TcpSocket socket, long nowNanos) {
        sentBytes = socket.counts().sent();
        sampledNanos = nowNanos;
    }

    void report(TcpSocket socket, Footprint footprint) {
        if (footprint.nowNanos() - sampledNanos >= SAMPLE_INTERVAL_NANOS) {
            long sent = socket.counts().sent();
            if (sent > sentBytes) {
                progressed = true;
                progressNanos = footprint.nowNanos();
            }
            sentBytes = sent;
            sampledNanos = footprint.nowNanos();
        }
        if (progressed) {
            footprint.progressAt(progressNanos);
        }
    }
}
