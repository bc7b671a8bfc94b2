package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.policy.Forwarding;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RouteTimeouts;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** The client's side of an exchange that Millrace starts itself. It asks for no upgrade, and by default has no body. */
@NullMarked
public abstract class InternalStream implements DownstreamStream {

    /** The client's request counts for the listener and the route. */
    private static final HttpCounters UNREPORTED = new HttpCounters();

    protected final Exchange exchange;
    private final PrivateUpstreams privateUpstreams;

    @SuppressWarnings("this-escape") // The exchange only stores the reference.
    protected InternalStream(Request original) {
        exchange = new Exchange(((Exchange) original.owner()).http, this, UNREPORTED);
        privateUpstreams = new PrivateUpstreams(original.worker());
        // Closed, so that a connection that has carried a login is never used again.
        privateUpstreams.close();
    }

    /** Sends the head of {@code original} to {@code pool} too. The copy waits for no queue or restarting endpoint. */
    protected final void beginCopy(String label, Request original, Pool pool) {
        Exchange of = (Exchange) original.owner();
        RequestHead head = of.copyOf(original.head());
        original.worker().memory().noteGrowth(head.heldBytes());
        exchange.backend().retriesConnects = false;
        exchange.backend().queues = false;
        RouteTimeouts timeouts = original.plan().forwarding().timeouts().uncounted();
        exchange.beginFetch(label, Forwarding.of(timeouts, Priority.LOW), pool, head, head, of);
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
    public void answerSwitched(
            ResponseHead head, TcpSocket backend, boolean backendEnded, ByteBuf early, long idleNanos) {
        throw new IllegalStateException("a subrequest asks for no upgrade");
    }
}
