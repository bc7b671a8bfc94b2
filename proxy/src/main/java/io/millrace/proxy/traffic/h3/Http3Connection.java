package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.quic.QuicConnection;
import io.millrace.proxy.traffic.h2.Flood;
import io.millrace.proxy.traffic.h2.FloodGuard;
import io.millrace.proxy.traffic.h2.RequestListener;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http3.DefaultHttp3GoAwayFrame;
import io.netty.handler.codec.http3.DefaultHttp3SettingsFrame;
import io.netty.handler.codec.http3.DefaultHttp3UnknownFrame;
import io.netty.handler.codec.http3.Http3;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3Exception;
import io.netty.handler.codec.http3.Http3ServerConnectionHandler;
import io.netty.handler.codec.http3.Http3Settings;
import io.netty.handler.codec.http3.QpackException;
import io.netty.handler.codec.quic.QuicException;
import io.netty.handler.codec.quic.QuicStreamChannel;
import io.netty.handler.codec.quic.QuicStreamType;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * HTTP/3 on an established QUIC connection: its request streams, their limits, and GOAWAY. QPACK uses no dynamic table.
 *
 * <p>Threading: the connection's worker. Spec: RFC 9114.
 */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored")
public final class Http3Connection {
    private static final long LARGEST_STREAM_ID = (1L << 62) - 4;
    private static final int STREAM_ID_STEP = 4;

    /** In the life of a connection. A client needs three. */
    private static final int MAX_UNIDIRECTIONAL_STREAMS = 16;

    /** Netty remembers each stream that we stopped before its end until the connection closes. */
    private static final int MAX_STOPPED_STREAMS = 1000;

    private static final int STOPPED_STREAM_BYTES = 1024;

    /** The frame headers of a request, which quiche counts as received. */
    private static final int STREAM_OVERHEAD_BYTES = 16;

    private final Worker worker;
    private final QuicConnection quic;
    private final Http3Owner owner;
    private final Http3Limits limits;
    private final FloodGuard guard;
    private final QpackDecoder decoder;
    private final Map<Long, Http3Stream> streams = new LinkedHashMap<>();
    private final ArrayDeque<Http3Stream> due = new ArrayDeque<>();
    private final Runnable turnEnd = this::onTurnEnd;
    private boolean turnEndDue;
    private boolean broken;
    private long nextStreamId;
    private long firstRejectedId = Long.MAX_VALUE;
    private int unidirectionalStreams;
    private int stoppedStreams;

    public Http3Connection(Worker worker, QuicConnection quic, Http3Owner owner, Http3Limits limits) {
        this.worker = worker;
        this.quic = quic;
        this.owner = owner;
        this.limits = limits;
        this.decoder = new QpackDecoder(limits.maxSectionBytes());
        this.guard = new FloodGuard(limits.maxStreams(), worker.coarseNanos());
    }

    /** Sends the settings, and takes requests. */
    public void begin() {
        Http3Settings settings = new Http3Settings()
                .maxFieldSectionSize(limits.maxSectionBytes())
                .enableConnectProtocol(true);
        quic.channel()
                .pipeline()
                .addFirst(
                        new RequestStreams(),
                        new Http3ServerConnectionHandler(
                                new Rejection(),
                                null,
                                null,
                                new DefaultHttp3SettingsFrame(settings),
                                true,
                                null,
                                null,
                                RequestFrames.MAX_RESERVED_BYTES),
                        new OtherStreams());
    }

    /** Returns false if the request is not served. */
    private boolean tryServe(QuicStreamChannel channel) {
        quic.noteRead(STREAM_OVERHEAD_BYTES);
        if (streams.size() >= limits.maxStreams()) {
            // QUIC enforces this limit too, so some of these were cancelled.
            List.copyOf(streams.values()).forEach(Http3Stream::probe);
        }
        Http3Stream stream = new Http3Stream(this, channel, quic, worker);
        boolean allowed = open() && streams.size() < limits.maxStreams() && channel.streamId() < firstRejectedId;
        nextStreamId = Math.max(nextStreamId, channel.streamId() + STREAM_ID_STEP);
        RequestListener request = allowed ? owner.onRequest(stream) : null;
        if (request == null) {
            return false;
        }
        streams.put(channel.streamId(), stream);
        stream.begin(request);
        quic.read(channel, stream);
        return true;
    }

    public int streamCount() {
        return streams.size();
    }

    public void forEachRequest(Consumer<RequestListener> action) {
        for (Http3Stream stream : List.copyOf(streams.values())) {
            RequestListener request = stream.listener();
            if (request != null) {
                action.accept(request);
            }
        }
    }

    /** Asks the client to send no more requests. Those on their way are served. */
    public void announceGoAway() {
        sendGoAway(LARGEST_STREAM_ID);
    }

    /** Tells the client which requests are served, and rejects later ones. */
    public void goAway() {
        firstRejectedId = Math.min(firstRejectedId, nextStreamId);
        sendGoAway(firstRejectedId);
    }

    private void sendGoAway(long streamId) {
        QuicStreamChannel control = Http3.getLocalControlStream(quic.channel());
        if (control != null) {
            control.writeAndFlush(new DefaultHttp3GoAwayFrame(streamId));
        }
    }

    /** Makes the client send an acknowledgement. */
    public void ping() {
        QuicStreamChannel control = Http3.getLocalControlStream(quic.channel());
        if (control != null) {
            control.writeAndFlush(new DefaultHttp3UnknownFrame(RequestFrames.RESERVED_TYPE, Unpooled.EMPTY_BUFFER));
        }
    }

    public void close() {
        quic.close(Http3ErrorCode.H3_NO_ERROR.code());
    }

    /** Ends the requests of a connection that is closed. */
    public void onClosed() {
        List.copyOf(streams.values()).forEach(Http3Stream::onLost);
    }

    /** Adds the connection's own memory. {@code sentLately} is whether the last response may be unacknowledged. */
    public void measure(Footprint footprint, boolean sentLately) {
        boolean paused = streams.values().stream().anyMatch(Http3Stream::paused);
        footprint.add(QuicConnection.BASE_BYTES
                + (long) stoppedStreams * STOPPED_STREAM_BYTES
                + decoder.heldBytes()
                + quic.bufferedBytes(sentLately || !streams.isEmpty(), paused));
    }

    /** Has {@link Http3Owner#onTurnEnd} called. */
    public void awaitTurnEnd() {
        if (!turnEndDue) {
            turnEndDue = true;
            worker.execute(turnEnd);
        }
    }

    void atTurnEnd(Http3Stream stream) {
        due.add(stream);
        awaitTurnEnd();
    }

    private void onTurnEnd() {
        turnEndDue = false;
        try {
            for (int left = due.size(); left > 0; left--) {
                due.remove().onTurnEnd();
            }
            owner.onTurnEnd();
        } catch (RuntimeException fault) {
            quic.fail(fault);
        }
    }

    Http3Limits limits() {
        return limits;
    }

    QpackDecoder decoder() {
        return decoder;
    }

    boolean open() {
        return quic.channel().isOpen();
    }

    void onServed() {
        guard.served();
    }

    void onHeadTimeout() {
        owner.onHeadTimeout();
    }

    void onEnded(long streamId, RequestListener request) {
        streams.remove(streamId);
        owner.onRequestEnded(request);
    }

    void onReset(boolean provoked, boolean remoteEnded) {
        if (provoked && !guard.tryCount(Flood.RESETS, worker.coarseNanos())) {
            breakOff(Http3ErrorCode.H3_EXCESSIVE_LOAD, "too many streams reset");
        } else if (!remoteEnded && ++stoppedStreams == MAX_STOPPED_STREAMS) {
            owner.onWorn();
        }
    }

    void onError(Throwable cause) {
        if (cause instanceof Http3Exception error) {
            breakOff(error.errorCode(), error.errorCode().name());
        } else if (cause instanceof DecoderException || cause instanceof QpackException) {
            breakOff(Http3ErrorCode.H3_GENERAL_PROTOCOL_ERROR, "a frame cannot be decoded");
        } else if (!(cause instanceof IOException) && !(cause instanceof QuicException)) {
            quic.fail(cause);
        }
    }

    private void breakOff(Http3ErrorCode code, String what) {
        if (!broken && open()) {
            broken = true;
            owner.onBroken(code == Http3ErrorCode.H3_EXCESSIVE_LOAD, what);
            quic.close(code.code());
        }
    }

    /** Takes the requests that are served before Netty's codec sees their streams. */
    private final class RequestStreams extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (!(message instanceof QuicStreamChannel stream
                    && stream.type() == QuicStreamType.BIDIRECTIONAL
                    && tryServe(stream))) {
                context.fireChannelRead(message);
            }
        }
    }

    /** Gets the other request streams. */
    private final class Rejection extends ChannelInitializer<QuicStreamChannel> {
        @Override
        protected void initChannel(QuicStreamChannel channel) {
            channel.pipeline().addLast(new Errors());
            channel.shutdown(Http3ErrorCode.H3_REQUEST_REJECTED.code());
            channel.close();
            onReset(true, false);
        }
    }

    /** Watches the client's unidirectional streams. */
    private final class OtherStreams extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof QuicStreamChannel stream && stream.type() == QuicStreamType.UNIDIRECTIONAL) {
                stream.pipeline().addLast(new Errors());
                if (++unidirectionalStreams > MAX_UNIDIRECTIONAL_STREAMS) {
                    breakOff(Http3ErrorCode.H3_EXCESSIVE_LOAD, "too many unidirectional streams");
                }
            }
            context.fireChannelRead(message);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            onError(cause);
        }
    }

    /** Keeps a client's errors from the end of the pipeline, where Netty would log each. */
    private final class Errors extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            onError(cause);
        }
    }
}
