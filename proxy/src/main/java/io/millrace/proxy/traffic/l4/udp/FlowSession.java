package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.backend.pool.ClientSession;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.backend.pool.TableAffinity;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.sessionsync.key.KeyKind;
import java.util.List;

/**
 * What binds the client of a flow to its endpoint where the pool has a table, so that another flow, on this node or on another, leads
 * there too.
 *
 * <p>Threading: the worker of the flow.
 *
 * <p>Why flows are told of at once only within a rate: whoever forges addresses begins as many as he likes, and would fill the tables of all nodes. Clients
 * that are known by their address are, since all that one of them begins at the same time has to lead to one endpoint.
 */
final class FlowSession extends ClientSession {

    private final boolean byFlow;
    private boolean told;

    /** Whether it has a session that nothing keeps from expiring. */
    private boolean tentative;

    /** Null unless the session moves without a response. */
    private Unrefused unrefused;

    private FlowSession(Worker worker, boolean byFlow) {
        super(worker);
        this.byFlow = byFlow;
    }

    /** The session of a client that begins a flow; null where the pool has no table. */
    static FlowSession beginOrNull(Pool pool, Worker worker, FlowKey key, long nowNanos) {
        if (!(pool.affinityOrNull() instanceof TableAffinity table)) {
            return null;
        }
        FlowSession session = new FlowSession(worker, table.on() == On.FLOW);
        if (table.on() == On.FLOW) {
            byte[] client = key.client();
            long hash = table.seat(worker).hash(client, 0, client.length);
            session.begin(pool, table, KeyKind.HASH64, hash, nowNanos);
        } else {
            SourceKey source = key.source();
            session.begin(pool, table, source.kind(), source.number(), nowNanos);
        }
        return session;
    }

    @Override
    public Endpoint pickOrNull(List<Endpoint> tried, long hashKey, long nowNanos) {
        return byFlow ? chooseOrNull(tried, hashKey, nowNanos) : super.pickOrNull(tried, hashKey, nowNanos);
    }

    /** The flow has begun, and may be a forged one. Returns false when it goes without a session, since too many begin. */
    boolean tryTellTentatively(Endpoint endpoint, long nowNanos) {
        if (moving()) {
            return true;
        }
        tentative = byFlow && trySettleTentatively(endpoint, nowNanos);
        return tentative || !byFlow;
    }

    /** The flow goes on, forged or not, and must not outlive a session that it has. */
    void prolongTentative() {
        if (tentative) {
            tentative = false;
            prolong();
        }
    }

    /** The flow is no forged one. */
    void tell(Endpoint endpoint) {
        if (byFlow && !told && !moving()) {
            told = true;
            tentative = false;
            settle(endpoint, worker.nowNanos());
        }
    }

    /**
     * For a flow that may get no response: {@code endpoint} has accepted the client if no ICMP error ends the flow
     * soon. A node that is cut off gets no ICMP errors either, so the wait lasts until it would have noticed that.
     */
    void acceptUnlessRefused(Endpoint endpoint) {
        unrefused = new Unrefused(endpoint);
        worker.setDeadline(unrefused, Math.max(UdpSettings.UNANSWERED_NANOS, worker.cutOffDelayNanos()));
    }

    /** The flow ends because it is idle, so it was not refused. */
    void onIdle() {
        if (unrefused != null) {
            unrefused.onDeadline();
        }
    }

    @Override
    public void end() {
        super.end();
        if (unrefused != null) {
            worker.cancelDeadline(unrefused);
        }
    }

    private final class Unrefused extends Deadline {
        private final Endpoint endpoint;

        Unrefused(Endpoint endpoint) {
            this.endpoint = endpoint;
        }

        @Override
        protected void onDeadline() {
            accepted(endpoint);
        }
    }
}
