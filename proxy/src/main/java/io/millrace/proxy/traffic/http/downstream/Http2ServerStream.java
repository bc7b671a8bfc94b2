package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.traffic.h2.ErrorCode;
import io.millrace.proxy.traffic.h2.FieldReceiver;
import io.millrace.proxy.traffic.h2.Http2Stream;
import io.millrace.proxy.traffic.h2.ResponseStream;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;

/** The HTTP/2 stream of a {@link MultiplexedRequest}. Both are used for one request after the other. */
final class Http2ServerStream extends Http2Stream implements ResponseStream {
    final MultiplexedRequest request;

    Http2ServerStream(Http2Downstream connection) {
        this.request = new MultiplexedRequest(connection, this);
    }

    @Override
    public void sendHead(int status, ResponseHead head) {
        Http2Answer.head(this, status, head);
    }

    @Override
    protected FieldReceiver fieldReceiver() {
        return request.fieldReceiver();
    }

    @Override
    protected void onFields(boolean endStream) {
        request.onFields(endStream);
    }

    @Override
    protected void onData(ByteBuf in, int bytes) {
        request.onData(in, bytes);
    }

    @Override
    protected void onEnd() {
        request.onEnd();
    }

    @Override
    protected void onReset(ErrorCode code, boolean byPeer) {
        request.onReset(byPeer);
    }

    @Override
    protected void onLost() {
        request.onReset(true);
    }

    @Override
    protected void onWritable() {
        request.onWritable();
    }

    @Override
    protected void onEndSent() {
        request.onEndSent();
    }
}
