package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** The client's side of an exchange that Millrace starts itself. It asks for no upgrade, and by default has no body. */
@NullMarked
abstract class InternalStream implements DownstreamStream {

    private final PrivateUpstreams privateUpstreams;

    InternalStream(Worker worker) {
        privateUpstreams = new PrivateUpstreams(worker);
        // Closed, so that a connection that has carried a login is never used again.
        privateUpstreams.close();
    }

    @Override
    public boolean prepareError(Failure failure) {
        return false;
    }

    @Override
    public void resumeRequest() {}

    @Override
    public void answerInterim(ResponseHead head) {}

    @Override
    public void flushAnswer() {}

    @Override
    public boolean requestComplete() {
        return true;
    }

    @Override
    public boolean speaksGrpc() {
        return false;
    }

    @Override
    public Spoken spoken() {
        return Spoken.HTTP_1_1;
    }

    @Override
    public PrivateUpstreams privateUpstreams() {
        return privateUpstreams;
    }

    @Override
    public long arrivedNanos(long nowNanos) {
        return nowNanos;
    }

    @Override
    public long callNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    public void spliceAnswer(TcpSocket source, long bytes) {}

    @Override
    public void answerSwitched(
            ResponseHead head, TcpSocket backend, boolean backendEnded, ByteBuf early, long idleNanos) {
        throw new IllegalStateException("a subrequest asks for no upgrade");
    }
}
