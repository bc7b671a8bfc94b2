package io.millrace.proxy.net.bandwidth;

import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.bandwidth.BandwidthGroup.Direction;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.TcpCounts;
import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's socket whose bytes move at its share of a {@link BandwidthGroup}. It lies below TLS and HTTP, so it covers
 * every protocol.
 *
 * <p>Above the rate it stops reading the client. In the other direction it is not {@link #writable}, which stops the
 * reads from the backend or file. It never splices, because a splice would bypass it.
 *
 * <p>Threading: its worker. Ownership: of the socket below. Limits: holds only the rest of the read that exceeded the
 * rate, as a socket does for a slow peer.
 */
@NullMarked
public final class ThrottledSocket extends TcpSocket implements SocketHandler {
    private static final Logger LOG = LoggerFactory.getLogger(ThrottledSocket.class);
    private static final int OBJECT_BYTES = 384;

    private final Worker worker;
    private final TcpSocket lower;
    private final Throttle input;
    private final Throttle output;
    private final WaitClock waits = new WaitClock();

    private @Nullable ByteBuf unread;
    private @Nullable ByteBuf unsent;
    private boolean readWanted;
    private boolean inputEndDue;
    private boolean writableDue;
    private boolean sentDue;
    private boolean failed;

    /**
     * @param lower has not begun
     * @param group the listener's group as of now; null once a reload has taken the listener out of it
     */
    public ThrottledSocket(Worker worker, TcpSocket lower, Supplier<@Nullable BandwidthGroup> group) {
        this.worker = worker;
        this.lower = lower;
        this.input = new Throttle(worker, group, Direction.IN, () -> inOwnTurn(this::deliver));
        this.output = new Throttle(worker, group, Direction.OUT, () -> inOwnTurn(this::send));
        lower.handler(this);
    }

    private int take(Throttle throttle, int wantedBytes) {
        int bytes = throttle.take(wantedBytes);
        waits.update(throttled(), worker.coarseNanos());
        return bytes;
    }

    /** Appends the next {@code bytes} of {@code source} to {@code held}, which is created if need be. */
    private ByteBuf hold(@Nullable ByteBuf held, ByteBuf source, int bytes) {
        worker.memory().noteGrowth(bytes);
        ByteBuf room = held == null ? worker.allocator().directBuffer(bytes) : held.discardSomeReadBytes();
        return room.writeBytes(source, bytes);
    }

    /** Runs a step that no event of the socket below has caused, and so handles its faults. */
    private void inOwnTurn(Runnable step) {
        waits.update(throttled(), worker.coarseNanos());
        try {
            if (open()) {
                step.run();
            }
        } catch (RuntimeException | Error fault) {
            try {
                onFailed(fault);
            } catch (RuntimeException | Error again) {
                LOG.error("a connection is closed after a second internal error", again);
                close();
            }
        }
    }

    // ---- input

    @Override
    public void reading(boolean wanted) {
        boolean resumes = wanted && !readWanted;
        readWanted = wanted;
        if (unread == null) {
            lower.reading(wanted);
        } else if (resumes && !input.waiting()) {
            worker.execute(() -> inOwnTurn(this::deliver));
        }
    }

    @Override
    public boolean reading() {
        return readWanted;
    }

    @Override
    public boolean moreMayFollow() {
        return unread != null || lower.moreMayFollow();
    }

    @Override
    public void onData(ByteBuf in) {
        if (failed) {
            return;
        }
        // With io_uring, a read that was under way still completes after a pause.
        int bytes = unread == null ? take(input, in.readableBytes()) : 0;
        ByteBuf now = in;
        if (bytes < in.readableBytes()) {
            now = in.readSlice(bytes);
            unread = hold(unread, in, in.readableBytes());
            lower.reading(false);
        }
        if (bytes > 0) {
            handler().onData(now);
        }
    }

    private void deliver() {
        ByteBuf held = unread;
        int bytes = held == null || !readWanted ? 0 : take(input, held.readableBytes());
        if (held == null || bytes == 0) {
            return;
        }
        ByteBuf part = held.readRetainedSlice(bytes);
        if (!held.isReadable()) {
            dropUnread();
        }
        try {
            handler().onData(part);
        } finally {
            part.release();
        }
        if (open()) {
            handler().onTurnEnd();
        }
        if (unread == null && open()) {
            lower.reading(readWanted);
            if (inputEndDue) {
                onInputEnd();
            }
        }
    }

    @Override
    public void onTurnEnd() {
        if (!failed) {
            handler().onTurnEnd();
        }
    }

    @Override
    public void onInputEnd() {
        inputEndDue = unread != null;
        if (!inputEndDue && !failed) {
            handler().onInputEnd();
        }
    }

    private void dropUnread() {
        input.cancel();
        if (unread != null) {
            unread.release();
            unread = null;
        }
    }

    // ---- output

    @Override
    public void write(ByteBuf source, int bytes) {
        writeAllowed(source, bytes, allowedBytes(bytes));
    }

    @Override
    public void write(ByteBuf head, ByteBuf source, int bytes) {
        int headBytes = head.readableBytes();
        int allowed = allowedBytes(headBytes + bytes);
        if (allowed == headBytes + bytes) {
            lower.write(head, source, bytes);
        } else {
            writeAllowed(head, headBytes, Math.min(allowed, headBytes));
            writeAllowed(source, bytes, Math.max(0, allowed - headBytes));
        }
    }

    private int allowedBytes(int bytes) {
        if (outputEnded()) {
            return bytes;
        }
        return unsent == null ? take(output, bytes) : 0;
    }

    private void writeAllowed(ByteBuf source, int bytes, int allowed) {
        if (allowed > 0) {
            lower.write(source, allowed);
        }
        if (allowed < bytes) {
            unsent = hold(unsent, source, bytes - allowed);
        }
    }

    private void send() {
        ByteBuf held = unsent;
        if (held == null) {
            return;
        }
        lower.write(held, take(output, held.readableBytes()));
        lower.flush();
        if (unsent == null || held.isReadable()) {
            return;
        }
        dropUnsent();
        if (writableDue && lower.writable()) {
            onWritable();
        }
        if (sentDue) {
            awaitSent();
        }
    }

    @Override
    public void flush() {
        lower.flush();
    }

    @Override
    public boolean writable() {
        boolean room = unsent == null && lower.writable();
        writableDue |= !room;
        return room;
    }

    @Override
    public void onWritable() {
        if (unsent == null) {
            writableDue = false;
            handler().onWritable();
        }
    }

    @Override
    public long unsentBytes() {
        return lower.unsentBytes() + (unsent == null ? 0 : unsent.readableBytes());
    }

    @Override
    public void awaitSent() {
        sentDue = unsent != null;
        if (!sentDue) {
            lower.awaitSent();
        }
    }

    @Override
    public void onSent() {
        sentDue = unsent != null;
        if (!sentDue) {
            handler().onSent();
        }
    }

    @Override
    public void endOutput() {
        lower.endOutput();
    }

    @Override
    public boolean outputEnded() {
        return lower.outputEnded();
    }

    @Override
    public void onOutputFailed() {
        dropUnsent();
        handler().onOutputFailed();
    }

    private void dropUnsent() {
        output.cancel();
        if (unsent != null) {
            unsent.release();
            unsent = null;
        }
    }

    // ---- time and memory

    @Override
    public boolean throttled() {
        return input.waiting() || output.waiting();
    }

    @Override
    public long throttledNanos() {
        return waits.totalNanos(worker.coarseNanos());
    }

    @Override
    public boolean extendIfThrottled(Deadline expired, long timeoutNanos) {
        long extensionNanos = waits.takeExtensionNanos(timeoutNanos, worker.coarseNanos());
        if (extensionNanos > 0) {
            worker.setDeadline(expired, extensionNanos);
        }
        return extensionNanos > 0;
    }

    @Override
    public void measure(Footprint footprint) {
        lower.measure(footprint);
        footprint.add(OBJECT_BYTES);
        footprint.addQueued(unread);
        footprint.addQueued(unsent);
        if (throttled()) {
            footprint.markThrottled();
        }
    }

    // ---- the connection

    @Override
    public void bound(int bufferBytes) {
        lower.bound(bufferBytes);
    }

    @Override
    public boolean begin(boolean reading) {
        readWanted = reading;
        return lower.begin(reading);
    }

    @Override
    public InetSocketAddress remoteAddress() {
        return lower.remoteAddress();
    }

    @Override
    public InetSocketAddress localAddress() {
        return lower.localAddress();
    }

    @Override
    public TcpCounts counts() {
        return lower.counts();
    }

    @Override
    public void keepAlive(TcpKeepalive keepalive) {
        lower.keepAlive(keepalive);
    }

    @Override
    public boolean movable() {
        return !failed && lower.movable();
    }

    @Override
    public DetachedSocket detach() {
        DetachedSocket detached = lower.detach().below(unsent, unread);
        dropHeld();
        return detached;
    }

    @Override
    public boolean open() {
        return lower.open();
    }

    @Override
    public void close() {
        dropHeld();
        lower.close();
    }

    @Override
    public void reset() {
        dropHeld();
        lower.reset();
    }

    @Override
    public void onFailed(Throwable cause) {
        if (failed || handler() == null) {
            close();
            return;
        }
        failed = true;
        dropUnread();
        handler().onFailed(cause);
    }

    @Override
    public void onClosed() {
        dropHeld();
        if (handler() != null) {
            handler().onClosed();
        }
    }

    private void dropHeld() {
        dropUnread();
        dropUnsent();
    }
}
