package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.quic.QuicConnection;
import io.millrace.proxy.traffic.h2.ErrorCode;
import io.millrace.proxy.traffic.h2.FieldReceiver;
import io.millrace.proxy.traffic.h2.RequestListener;
import io.millrace.proxy.traffic.h2.ResponseStream;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownReadComplete;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3Exception;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamResetException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One request stream. It turns the client's frames into the events of a {@link RequestListener}, and reads no
 * more until the listener has consumed what it got.
 *
 * <p>Threading: the connection's worker. Spec: RFC 9114 section 4.1.
 */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored")
final class Http3Stream extends ChannelInboundHandlerAdapter implements ResponseStream, RequestFrames.Handler {
    /** Netty's channel and handlers, and quiche's state. */
    private static final int OBJECT_BYTES = 3 * 1024;

    /** Only a write shows that the client has cancelled. It also keeps a quiet connection from timing out. */
    private static final long FIRST_PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long LONGEST_PROBE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Closing a channel sends FIN. If that overtook a lost reset, the client would take a cut response for complete. */
    private static final int CLOSE_DELAY_SECONDS = 5;

    private final Http3Connection connection;
    private final QuicStreamChannel channel;
    private final Worker worker;
    private final QuicConnection quic;
    private final RequestFrames frames;
    private final StreamWire wire;
    private final Deadline deadline = new StreamDeadline();
    private @Nullable RequestListener listener;

    /** Encoded headers until the end of their read, which may bring FIN too; or trailers until FIN. */
    private byte @Nullable [] held;

    private boolean headDelivered;
    private boolean remoteEnded;
    private boolean localEnded;
    private boolean endReported;
    private boolean responding;
    private boolean wroteLately;
    private boolean awaitsRoom;
    private boolean due;
    private int unconsumedBytes;
    private long probeNanos = FIRST_PROBE_NANOS;

    Http3Stream(Http3Connection connection, QuicStreamChannel channel, QuicConnection quic, Worker worker) {
        this.connection = connection;
        this.channel = channel;
        this.worker = worker;
        this.quic = quic;
        this.frames = new RequestFrames(this, connection.limits().maxSectionBytes());
        this.wire = new StreamWire(channel, worker, this::flush);
    }

    void begin(RequestListener request) {
        listener = request;
        worker.memory().noteGrowth(OBJECT_BYTES);
        worker.setDeadline(deadline, connection.limits().headNanos());
    }

    @Nullable
    RequestListener listener() {
        return listener;
    }

    // ---- input

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            quic.noteRead(in.readableBytes());
            frames.read(in);
        } catch (Http3Exception error) {
            onConnectionError(error);
        } finally {
            in.release();
        }
    }

    private void onConnectionError(Http3Exception cause) {
        connection.onError(cause);
        onLost();
    }

    @Override
    public void onSection(byte[] section) {
        deliverHeld(false);
        held = listener == null ? null : section;
        if (held != null && headDelivered) {
            // Invalid trailers end the stream without waiting for FIN.
            tryDecode(section, line -> {});
        }
    }

    @Override
    public void onData(ByteBuf data) {
        deliverHeld(false);
        if (listener != null) {
            unconsumedBytes += data.readableBytes();
            listener.onData(data, data.readableBytes());
            if (unconsumedBytes > 0) {
                channel.config().setAutoRead(false);
            }
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (!headDelivered && !channel.isInputShutdown()) {
            deliverHeld(false);
        }
    }

    private void deliverHeld(boolean endStream) {
        byte[] section = held;
        RequestListener request = listener;
        held = null;
        if (section != null && request != null && tryDecode(section, request.fieldReceiver())) {
            headDelivered = true;
            worker.setDeadline(deadline, probeNanos);
            request.onFields(endStream);
        }
    }

    /** Returns false if the section is invalid, which ends the stream. */
    private boolean tryDecode(byte[] section, FieldReceiver receiver) {
        SectionCheck check = new SectionCheck(receiver, headDelivered);
        try {
            connection.decoder().decode(section, check);
        } catch (Http3Exception error) {
            onConnectionError(error);
            return false;
        }
        if (check.malformed()) {
            Objects.requireNonNull(listener).onMalformed();
        }
        return !check.malformed();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (!(event instanceof ChannelInputShutdownReadComplete) || remoteEnded || listener == null) {
            return;
        }
        remoteEnded = true;
        if (!frames.betweenFrames()) {
            onConnectionError(new Http3Exception(Http3ErrorCode.H3_FRAME_ERROR, "the stream ends within a frame"));
        } else if (held != null) {
            deliverHeld(true);
        } else if (headDelivered) {
            listener.onEnd();
        } else {
            listener.onMalformed();
        }
        if (wire.endSent()) {
            flush();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (listener == null) {
            return;
        }
        if (cause instanceof QuicStreamResetException) {
            remoteEnded = true;
            onInputReset();
        } else {
            connection.onError(cause);
        }
    }

    /** A client may stop its upload once it sees the response, and still wants all of that. */
    private void onInputReset() {
        if (localEnded) {
            flush();
        } else {
            onCancelled();
        }
    }

    private void onCancelled() {
        if (connection.open()) {
            responding = false;
            reset(ErrorCode.CANCEL, true, true);
        } else {
            onLost();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        onTurnEnd();
        onLost();
    }

    void onLost() {
        end(true);
    }

    @Override
    public void consumed(int bytes) {
        unconsumedBytes -= bytes;
        if (paused() && unconsumedBytes <= 0) {
            flush();
        }
    }

    boolean paused() {
        return !channel.config().isAutoRead();
    }

    // ---- output

    @Override
    public void sendHead(int status, ResponseHead head) {
        writeSection(QpackEncoder.encodeHead(status, head));
    }

    @Override
    public void sendData(ByteBuf source, int bytes) {
        if (bytes > 0) {
            write(RequestFrames.DATA, source, bytes);
        }
    }

    @Override
    public void sendEnd(byte @Nullable [] trailers, int trailersLength) {
        if (trailers != null && trailersLength > 0) {
            writeSection(QpackEncoder.encodeTrailers(trailers, trailersLength));
        }
        localEnded = true;
        flush();
    }

    private void writeSection(ByteBuf section) {
        write(RequestFrames.HEADERS, section, section.readableBytes());
    }

    private void write(int type, ByteBuf payload, int bytes) {
        if (listener == null) {
            payload.skipBytes(bytes);
            return;
        }
        responding = true;
        wroteLately = true;
        wire.writeFrame(type, payload, bytes);
        flush();
    }

    @Override
    public void flush() {
        if (!due && listener != null) {
            due = true;
            connection.atTurnEnd(this);
        }
    }

    /** Does all that calls Netty back, which is not safe within the listener's calls. */
    void onTurnEnd() {
        due = false;
        RequestListener request = listener;
        if (request == null) {
            return;
        }
        wire.send(localEnded);
        if (wire.failed()) {
            onCancelled();
            return;
        }
        if (awaitsRoom && writable()) {
            awaitsRoom = false;
            request.onWritable();
        }
        if (wire.endSent() && remoteEnded) {
            connection.onServed();
            end(false);
        } else if (wire.endSent() && !endReported && listener != null) {
            endReported = true;
            request.onEndSent();
        }
        if (listener != null && unconsumedBytes <= 0) {
            channel.config().setAutoRead(true);
        }
    }

    /** Finds out whether the client has cancelled the response. */
    void probe() {
        if (!localEnded && !wire.blocked()) {
            wire.writeReservedFrame();
        }
        onTurnEnd();
    }

    @Override
    public boolean writable() {
        boolean room = listener != null && !wire.blocked() && wire.queuedBytes() < sendWindowBytes();
        awaitsRoom |= !room;
        return room;
    }

    @Override
    public int sendWindowBytes() {
        return connection.limits().bufferBytes() / 2;
    }

    @Override
    public int unsentBytes() {
        return wire.blocked() ? wire.queuedBytes() : 0;
    }

    @Override
    public boolean hasUnsent() {
        return wire.blocked() || (localEnded && !wire.endSent());
    }

    @Override
    public boolean waitsToSend() {
        return hasUnsent() || awaitsRoom;
    }

    @Override
    public void measureUnsent(Footprint footprint) {
        footprint.add((long) OBJECT_BYTES + frames.heldBytes() + (held == null ? 0 : held.length));
        wire.measure(footprint);
    }

    // ---- ends

    @Override
    public boolean open() {
        return listener != null;
    }

    @Override
    public boolean remoteEnded() {
        return remoteEnded;
    }

    @Override
    public boolean localEnded() {
        return localEnded;
    }

    @Override
    public void reset(ErrorCode code, boolean provoked) {
        reset(code, provoked, false);
    }

    private void reset(ErrorCode code, boolean provoked, boolean byPeer) {
        if (listener == null) {
            return;
        }
        boolean complete = code == ErrorCode.NO_ERROR && localEnded;
        if (complete) {
            wire.send(true);
            channel.shutdownInput(Http3ErrorCode.H3_NO_ERROR.code());
        } else {
            channel.shutdown(errorCode(code).code());
        }
        if (responding) {
            worker.loop().schedule(() -> channel.close(), CLOSE_DELAY_SECONDS, TimeUnit.SECONDS);
        } else {
            channel.close();
        }
        end(byPeer);
        connection.onReset(provoked, remoteEnded);
    }

    private static Http3ErrorCode errorCode(ErrorCode code) {
        return switch (code) {
            case NO_ERROR -> Http3ErrorCode.H3_NO_ERROR;
            case PROTOCOL_ERROR -> Http3ErrorCode.H3_MESSAGE_ERROR;
            case REFUSED_STREAM -> Http3ErrorCode.H3_REQUEST_REJECTED;
            case CANCEL -> Http3ErrorCode.H3_REQUEST_CANCELLED;
            default -> Http3ErrorCode.H3_INTERNAL_ERROR;
        };
    }

    private void end(boolean byPeer) {
        RequestListener request = listener;
        if (request != null) {
            listener = null;
            held = null;
            frames.stop();
            wire.discard();
            worker.cancelDeadline(deadline);
            if (byPeer) {
                request.onReset(true);
            }
            connection.onEnded(channel.streamId(), request);
        }
    }

    private final class StreamDeadline extends Deadline {
        @Override
        protected void onDeadline() {
            if (headDelivered) {
                probeNanos = Math.min(2 * probeNanos, LONGEST_PROBE_NANOS);
                worker.setDeadline(this, probeNanos);
                if (!wroteLately) {
                    probe();
                }
                wroteLately = false;
            } else {
                connection.onHeadTimeout();
                reset(ErrorCode.REFUSED_STREAM);
            }
        }
    }
}
