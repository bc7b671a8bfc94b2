package io.millrace.proxy.traffic.h2;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import org.jspecify.annotations.NullMarked;

/**
 * Sends the RST_STREAM frames of one {@link Http2Connection}. A client holds back those that its server could take
 * for a flood, until this deadline.
 *
 * <p>Threading: the connection's worker.
 */
@NullMarked
final class ResetSender extends Deadline {

    final SentResets sent = new SentResets();
    final HeldResets held = new HeldResets();

    private final Http2Connection connection;
    private final Worker worker;

    ResetSender(Http2Connection connection, Worker worker) {
        this.connection = connection;
        this.worker = worker;
    }

    /** Sends the frame now or later. */
    void send(Http2Stream stream, ErrorCode code, long nowNanos) {
        if (connection.server || !sent.full(nowNanos)) {
            write(stream.id, code, nowNanos);
        } else {
            hold(stream);
        }
    }

    /** Sends the frame at once. */
    void write(int streamId, ErrorCode code, long nowNanos) {
        if (!connection.over()) {
            sent.count(nowNanos);
            Frames.rstStream(connection.output.room(Frames.RST_STREAM_BYTES), streamId, code);
        }
    }

    private void hold(Http2Stream stream) {
        if (held.count() == 0) {
            worker.setDeadline(this, HeldResets.HELD_NANOS);
        }
        held.add(stream.id, stream.localEnded);
    }

    /** Sends as many of the resets that were held back as the peer tolerates at {@code nowNanos}. */
    void sendHeld(long nowNanos) {
        while (held.count() > 0 && !sent.full(nowNanos)) {
            write(held.take(), ErrorCode.CANCEL, nowNanos);
        }
        if (held.count() > 0) {
            worker.setDeadline(this, HeldResets.HELD_NANOS);
        }
    }

    @Override
    protected void onDeadline() {
        sendHeld(worker.coarseNanos());
    }

    /** The connection has ended. */
    void end() {
        held.clear();
        worker.cancelDeadline(this);
    }
}
