package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.TcpCounts;
import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;

/**
 * The last handler of a connection whose final answer is written: it lets the answer leave, sends FIN, and reads and drops
 * what the client still sends, until the client closes too.
 *
 * <p>Why: closing with unread bytes makes the kernel send a reset, and a client that sees the reset first loses the answer.
 *
 * <p>Limits: {@value #MAX_BYTES} bytes are dropped, within 2 s of FIN, and 30 s may pass without the client taking anything;
 * then the connection is reset. An {@link UploadDiscard} lifts the first two limits for a while.
 *
 * <p>Spec: RFC 9112 section 9.6. Threading: the connection's worker.
 */
public final class LingeringClose extends Deadline implements SocketHandler {

    /** More than the kernels of both sides hold of an upload: by default 4 MiB to be sent and 6 MiB received. */
    private static final int MAX_BYTES = 16 * 1024 * 1024;

    private static final long MAX_LINGER_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long MAX_STALL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final Worker worker;
    private final TcpSocket socket;
    private final Runnable onEnd;
    private final UploadDiscard uploadOrNull;
    private int dropped;
    private boolean sent;
    private boolean inputEnded;
    private long unsentBytes = Long.MAX_VALUE;

    /**
     * @param inputEnded whether the client's FIN has been seen already
     * @param onEnd called once, when the socket is closed
     */
    public LingeringClose(Worker worker, TcpSocket socket, boolean inputEnded, Runnable onEnd) {
        this(worker, socket, inputEnded, null, onEnd);
    }

    LingeringClose(Worker worker, TcpSocket socket, boolean inputEnded, UploadDiscard uploadOrNull, Runnable onEnd) {
        this.uploadOrNull = uploadOrNull;
        this.worker = worker;
        this.socket = socket;
        this.inputEnded = inputEnded;
        this.onEnd = onEnd;
    }

    /** Takes over the socket, on which the answer is written. */
    public void begin() {
        socket.handler(this);
        worker.setDeadline(this, MAX_STALL_NANOS);
        socket.reading(true);
        socket.awaitSent();
    }

    @Override
    public void onSent() {
        sent = true;
        worker.setDeadline(this, MAX_LINGER_NANOS);
        socket.endOutput();
        if (inputEnded) {
            socket.close();
        }
    }

    /** Waits on while the client still takes what was written before. */
    @Override
    protected void onDeadline() {
        if (sent && (uploadContinues() || deliveryContinues())) {
            worker.setDeadline(this, MAX_LINGER_NANOS);
        } else if (sent || socket.unsentBytes() >= unsentBytes && !socket.throttled() && !deliveryContinues()) {
            socket.reset();
        } else {
            endUpload();
            unsentBytes = socket.unsentBytes();
            worker.setDeadline(this, MAX_STALL_NANOS);
        }
    }

    /** Whether the kernel holds the rest of the response for a client that still reads. A reset would discard it. */
    private boolean deliveryContinues() {
        TcpCounts counts = socket.counts();
        return counts.undelivered() && counts.sendIdleNanos() < MAX_STALL_NANOS;
    }

    private boolean uploadContinues() {
        if (uploadOrNull == null) {
            return false;
        }
        if (socket.throttled()) {
            // The silence is that of the bandwidth group.
            uploadOrNull.onData();
        }
        return uploadOrNull.onPeriodEnd();
    }

    private void endUpload() {
        if (uploadOrNull != null) {
            uploadOrNull.end();
        }
    }

    @Override
    public void onData(ByteBuf in) {
        if (uploadOrNull != null && uploadOrNull.onData()) {
            return;
        }
        dropped += in.readableBytes();
        if (dropped > MAX_BYTES) {
            socket.reset();
        }
    }

    @Override
    public void onInputEnd() {
        inputEnded = true;
        if (sent) {
            socket.close();
        }
    }

    @Override
    public void onOutputFailed() {
        socket.close();
    }

    @Override
    public void onFailed(Throwable cause) {
        socket.close();
    }

    @Override
    public void onClosed() {
        worker.cancelDeadline(this);
        endUpload();
        onEnd.run();
    }
}
