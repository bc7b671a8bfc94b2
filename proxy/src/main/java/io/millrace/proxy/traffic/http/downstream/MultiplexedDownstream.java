package io.millrace.proxy.traffic.http.downstream;

import io.millrace.proxy.net.loop.ConnectionOwner;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.ShedKind;
import io.millrace.proxy.net.socket.Carrier;
import io.millrace.proxy.traffic.http.Http2Settings;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.http.HttpSettings;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.wire.HeadRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What HTTP/2 and HTTP/3 connections share: each request is a {@link MultiplexedRequest}. Threading: its worker. */
@NullMarked
abstract class MultiplexedDownstream extends HttpDownstream {
    /** How long a new connection may wait with its first request in a drain, before it gets GOAWAY without one. */
    private static final long FIRST_REQUEST_NANOS = TimeUnit.SECONDS.toNanos(1);

    final Http2Settings limits;
    private final List<MultiplexedRequest> touched = new ArrayList<>();
    private HeadRules headRules;
    private boolean draining;
    private int requests;

    /** The state of the healthiest request when it was last measured for the memory budget. */
    private @Nullable HolderState healthiest;

    /** @param limitsOf yields null if a reload has just turned the protocol off */
    MultiplexedDownstream(
            ConnectionOwner owner,
            HttpWorker http,
            HttpCounters counters,
            Supplier<HttpSettings> running,
            Function<HttpSettings, @Nullable Http2Settings> limitsOf) {
        super(owner, http, counters, running, 0);
        this.headRules = textRules(settings.rules());
        this.limits = Objects.requireNonNullElse(limitsOf.apply(settings), Http2Settings.DEFAULT);
    }

    abstract Carrier carrier();

    abstract void forEachRequest(Consumer<MultiplexedRequest> action);

    /** When the request whose headers have just become complete began to arrive. */
    abstract long arrivedNanos(long nowNanos);

    /** Counts a stream on which the client broke a rule. */
    abstract void noteMalformed();

    /** Sends GOAWAY. Requests that are on their way are still served. */
    abstract void leave();

    /** Counts a new request and takes the current settings. Returns false to refuse it, so that it can be retried. */
    final boolean admitRequest() {
        if (worker.memory().exhausted()) {
            worker.memory().countShed(ShedKind.REQUEST);
            return false;
        }
        if (takeSettings()) {
            headRules = textRules(settings.rules());
        }
        if (!mayBeginRequest()) {
            return false;
        }
        requests++;
        if ((limits.maxRequests() > 0 && requests >= limits.maxRequests()) || draining || endsKeepAlive()) {
            leave();
        }
        return true;
    }

    final boolean hasServed() {
        return requests > 0;
    }

    private static HeadRules textRules(HeadRules rules) {
        return new HeadRules(
                2 * rules.maxHeadBytes(), rules.maxTargetBytes(), rules.maxFields() + 8, rules.underscoreNames());
    }

    /** The rules for a request's text, which has a few more headers than the client sent. */
    final HeadRules headRules() {
        return headRules;
    }

    /** Whether it is to end with its listener or the node, and its tunnels with it. */
    final boolean draining() {
        return draining;
    }

    final long tunnelDrainNanos() {
        return running.get().tunnelDrainNanos();
    }

    /** A part of the request was passed to its backend, and needs {@link #flushRequests} at the end of the turn. */
    void touched(MultiplexedRequest request) {
        touched.add(request);
    }

    final void flushRequests() {
        for (int i = 0; i < touched.size(); i++) {
            touched.get(i).flushRequest();
        }
        touched.clear();
    }

    @Override
    public final void drain() {
        draining = true;
        leave();
        forEachRequest(MultiplexedRequest::drainTunnel);
    }

    @Override
    final void recheckTunnels() {
        forEachRequest(MultiplexedRequest::recheckTunnel);
    }

    /** A client may send no request after GOAWAY. */
    @Override
    public final void drainNewClient() {
        draining = true;
        var unused = worker.loop().schedule(this::leave, FIRST_REQUEST_NANOS, TimeUnit.NANOSECONDS);
    }

    @Override
    public final void drainForUpgrade() {
        if (hasServed() || ageNanos() >= FIRST_REQUEST_NANOS) {
            leave();
        }
    }

    @Override
    final void forEachStream(Consumer<ServerStream<?>> action) {
        forEachRequest(action::accept);
    }

    /** Adds each request as a part of its own. Returns the state of the healthiest, or null if there is none. */
    final @Nullable HolderState measureRequests(Footprint footprint) {
        healthiest = null;
        forEachRequest(request -> {
            HolderState held = request.measure(footprint);
            healthiest = healthiest == null || held.compareTo(healthiest) > 0 ? held : healthiest;
        });
        return healthiest;
    }

    /** Ends all requests, or those that were measured in this state. */
    final void shedRequests(boolean all, HolderState held) {
        forEachRequest(request -> {
            if (all || request.measured == held) {
                request.shed();
            }
        });
    }

    @Override
    public final void captureRunning() {
        forEachRequest(request -> request.exchange.captureRunning());
    }

    @Override
    public final boolean awaitsResponse() {
        boolean[] any = {false};
        forEachRequest(request -> any[0] |= request.exchange.awaitsResponse());
        return any[0];
    }

    @Override
    public final long bufferedBytesSent() {
        long[] sum = {0};
        forEachRequest(request -> sum[0] += request.sender.bufferedBytesSent());
        return sum[0];
    }
}
