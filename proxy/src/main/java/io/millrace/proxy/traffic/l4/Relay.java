package io.millrace.proxy.traffic.l4;

import io.millrace.healthcheck.slow.EndpointSampler;
import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.egress.LinkLease;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayState;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.util.function.Predicate;

/**
 * Two connections whose bytes go to each other until both directions have ended.
 *
 * <p>Half-close is kept: FIN from one side is passed on when all bytes before it are, and the other direction goes on. A
 * reset, or any other failure, of one side resets the other. A connection that moves no byte in either direction for the
 * idle time is closed, and so is one whose remaining time has been limited and is over.
 *
 * <p>Threading: the worker of both sockets. Limits: see {@link TcpSocket#bound}; the side that is read stops being read
 * while the other side's write queue is full.
 */
public final class Relay extends Deadline {

    /** Follows the traffic of a relay. */
    interface Observer {
        void onBytes(By side);

        void onClientEnd();
    }

    private final Worker worker;
    private final long idleNanos;
    private final Course course;
    private final Runnable onEnd;
    private final TcpSocket down;
    private final TcpSocket up;
    private final RelaySide downstream;
    private final RelaySide upstream;
    private long lastMoveNanos;
    private long begunNanos;
    private long endNanos;
    private EndpointSampler sampler;
    private Observer observer;
    private boolean limited;
    private boolean ended;
    private By by;
    private By closedFirst;

    /** Still to be set on {@code up}; null for nothing. */
    private TcpKeepalive keepalive;

    /**
     * A relay between two sockets, which are its own from {@link #begin} on.
     *
     * @param course to which the bytes are added
     * @param onEnd called once, when both sockets are closed
     */
    public Relay(Worker worker, TcpSocket down, TcpSocket up, long idleNanos, Course course, Runnable onEnd) {
        this.worker = worker;
        this.idleNanos = idleNanos;
        this.course = course;
        this.onEnd = onEnd;
        this.down = down;
        this.up = up;
        this.downstream = new RelaySide(this, By.CLIENT, down, up);
        this.upstream = new RelaySide(this, By.BACKEND, up, down);
    }

    /** Shows what comes from {@code up}, before it goes on, to somebody who takes nothing out of it and says whether he wants more. */
    void showAnswer(Predicate<ByteBuf> reader) {
        upstream.showTo(reader);
    }

    /**
     * Sets TCP keepalive on {@code up} at the first timer tick after {@link #begin}, so that short connections pay no system calls
     * for it.
     */
    void keepBackendAlive(TcpKeepalive wanted) {
        keepalive = wanted.enabled() ? wanted : null;
    }

    /** Starts reading both sides, or only what is left to do where FIN of a side has been seen already. */
    public void begin(boolean downstreamEnded, boolean upstreamEnded) {
        down.handler(downstream);
        up.handler(upstream);
        begunNanos = worker.coarseNanos();
        moved();
        worker.setDeadline(this, keepalive == null ? idleNanos : 0);
        downstream.begin(downstreamEnded);
        upstream.begin(upstreamEnded);
    }

    /** Whether both sockets can move to another process now. */
    public boolean movable() {
        return by == null && down.movable() && up.movable();
    }

    /** Gives up a {@link #movable} relay. Its {@code onEnd} is not called. */
    public RelayState detach() {
        applyKeepalive();
        ended = true;
        worker.cancelDeadline(this);
        long quietNanos = down.throttled() ? 0 : worker.coarseNanos() - lastMoveNanos;
        long leftNanos = limited ? Math.max(0, endNanos - worker.nowNanos()) : -1;
        return new RelayState(down.detach(), up.detach(), idleNanos, quietNanos, leftNanos, course);
    }

    /** In place of {@link #begin}: goes on where a detached relay stopped. Both sockets have begun. */
    public void resume(RelayState state) {
        carried(By.CLIENT, state.client().unread().length);
        carried(By.BACKEND, state.backend().unread().length);
        write(down, state.client().unsent());
        write(down, state.backend().unread());
        write(up, state.backend().unsent());
        write(up, state.client().unread());
        begin(false, false);
        lastMoveNanos -= state.quietNanos();
        arm();
        if (state.leftNanos() >= 0) {
            endWithin(state.leftNanos());
        }
    }

    private void write(TcpSocket socket, byte[] bytes) {
        if (bytes.length > 0) {
            ByteBuf buffer = worker.allocator().directBuffer(bytes.length).writeBytes(bytes);
            socket.write(buffer, bytes.length);
            buffer.release();
            socket.flush();
        }
    }

    String linkNameOrNull() {
        return LinkLease.linkName(up);
    }

    /** Ends both connections so that both peers see a reset. */
    public void reset(By who) {
        endedBy(who);
        downstream.reset();
        upstream.reset();
    }

    /** Adds both sockets to the current part of {@code footprint}, and ends that part. Returns its state. */
    public HolderState measure(Footprint footprint) {
        if (down.open()) {
            down.measure(footprint);
            up.measure(footprint);
        }
        footprint.progressAt(lastMoveNanos);
        return footprint.endTransfer(begunNanos, HolderState.ACTIVE);
    }

    /** Resets both connections to keep the node within its memory budget. */
    public void shed() {
        worker.memory().countShed(ShedKind.RELAY);
        reset(By.RESOURCES);
    }

    /** Who has ended it before its time; the first holds. */
    void endedBy(By who) {
        if (by == null) {
            by = who;
            if (observer != null && who == By.CLIENT && closedFirst == null) {
                observer.onClientEnd();
            }
        }
    }

    /** Who has ended it before its time; null for nobody. */
    public By endedByOrNull() {
        return by;
    }

    /** FIN has come from a side. */
    void inputEnded(By side) {
        moved();
        if (closedFirst == null) {
            closedFirst = side;
            if (observer != null && side == By.CLIENT) {
                observer.onClientEnd();
            }
        }
    }

    /** Whether the backend closed or reset its connection while the client's was still open. */
    boolean backendEndedFirst() {
        return (closedFirst == null ? by : closedFirst) == By.BACKEND;
    }

    /** Where the backend is. */
    public InetSocketAddress backend() {
        return up.remoteAddress();
    }

    /** Ends both connections after {@code graceNanos} if they have not ended by then; the first limit given holds. */
    public void endWithin(long graceNanos) {
        if (!ended && !limited) {
            limited = true;
            endNanos = worker.nowNanos() + graceNanos;
            arm();
        }
    }

    private void arm() {
        long idleLeftNanos = idleNanos - (worker.coarseNanos() - lastMoveNanos);
        worker.setDeadline(this, limited ? Math.min(idleLeftNanos, endNanos - worker.nowNanos()) : idleLeftNanos);
    }

    void moved() {
        lastMoveNanos = worker.coarseNanos();
    }

    /** Makes bytes from the backend count as proof that it still serves. */
    void reportServing(EndpointSampler to) {
        sampler = to;
    }

    void observe(Observer with) {
        observer = with;
    }

    /** Bytes have come from a side. */
    void carried(By side, long bytes) {
        moved();
        if (observer != null) {
            observer.onBytes(side);
        }
        if (side == By.CLIENT) {
            course.received(bytes);
        } else {
            course.sent(bytes);
            if (sampler != null) {
                sampler.served();
            }
        }
        worker.reports().moved(course);
    }

    RelaySide opposite(RelaySide side) {
        return side == downstream ? upstream : downstream;
    }

    void onClosed() {
        if (!ended && downstream.closed() && upstream.closed()) {
            ended = true;
            worker.cancelDeadline(this);
            onEnd.run();
        }
    }

    private void applyKeepalive() {
        if (keepalive != null) {
            up.keepAlive(keepalive);
            keepalive = null;
        }
    }

    @Override
    protected void onDeadline() {
        applyKeepalive();
        if (down.throttled()) {
            moved();
        }
        long quietNanos = worker.coarseNanos() - lastMoveNanos;
        if (quietNanos >= idleNanos) {
            // A slow peer may still be draining the kernel's send queue.
            quietNanos = Math.min(quietNanos, Math.min(down.sendIdleNanos(), up.sendIdleNanos()));
            lastMoveNanos = worker.coarseNanos() - quietNanos;
        }
        boolean idle = quietNanos >= idleNanos;
        if (idle || (limited && worker.nowNanos() - endNanos >= 0)) {
            boolean downstreamWaits = down.unsentBytes() > 0;
            boolean upstreamWaits = up.unsentBytes() > 0;
            endedBy(!idle ? By.STOP : upstreamWaits ? By.BACKEND_TIME : By.CLIENT_TIME);
            downstream.endQuietly(downstreamWaits);
            upstream.endQuietly(upstreamWaits);
        } else {
            arm();
        }
    }
}
