package io.millrace.proxy.node.cluster;

import io.millrace.healthcheck.outlier.Answer;
import io.millrace.healthcheck.outlier.Passage;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.proxy.backend.pool.ClientSession;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.TableAffinity;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.sessionsync.key.KeyKind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One client connection to a node of a {@link SimulatedSite}, which picks, waits and retries as a TCP listener does. */
final class SimulatedConnection {

    private static final long CONNECT_MILLIS = 2_000;
    private static final long PATIENCE_MILLIS = 6_000;

    private final SimulatedSite site;
    private final SimulatedBalancer node;
    private final Pool pool;
    private final @Nullable ClientSession session;
    private final Consumer<String> onServed;
    private final long arrivedMillis;
    private final long arrivedNanos;
    private final List<Endpoint> tried = new ArrayList<>();
    private int retryEpoch;

    /** {@code onServed} gets the address of the backend that accepts the client, if one does. */
    static void open(SimulatedSite site, SimulatedBalancer node, String pool, long client, Consumer<String> onServed) {
        if (node.serving()) {
            new SimulatedConnection(site, node, node.pool(pool), client, onServed).attempt();
        }
    }

    private SimulatedConnection(
            SimulatedSite site, SimulatedBalancer node, Pool pool, long client, Consumer<String> onServed) {
        this.site = site;
        this.node = node;
        this.pool = pool;
        this.onServed = onServed;
        arrivedMillis = site.nowMillis;
        arrivedNanos = node.worker.nowNanos();
        if (pool.affinityOrNull() instanceof TableAffinity table) {
            session = new ClientSession(node.worker);
            session.begin(pool, table, KeyKind.IPV4, client, arrivedNanos);
        } else {
            session = null;
        }
    }

    private void attempt() {
        if (site.nowMillis - arrivedMillis > PATIENCE_MILLIS || !site.nodes().contains(node)) {
            return;
        }
        if (retryEpoch != pool.live().retryEpoch()) {
            retryEpoch = pool.live().retryEpoch();
            tried.clear();
        }
        long nowNanos = node.worker.nowNanos();
        boolean waits = pool.awaitsChecks();
        List<Endpoint> others = tried.isEmpty() ? null : tried;
        Endpoint endpoint = session == null
                ? pool.pickOrNull(node.worker, others, 0, nowNanos)
                : session.pickOrNull(others, 0, nowNanos);
        if (endpoint != null) {
            connect(endpoint);
        } else if (waits) {
            site.after(50, this::attempt);
        }
    }

    private void connect(Endpoint endpoint) {
        String address = endpoint.address().getAddress().getHostAddress();
        Passage passage = new Passage();
        passage.begin(endpoint.traffic(), 0, node.worker.nowNanos());
        ProbeResult result = site.connect(node.index, address);
        if (result == null) {
            // The kernel repeats the SYN after a second.
            site.after(CONNECT_MILLIS / 2, () -> {
                ProbeResult again = site.connect(node.index, address);
                if (again == null) {
                    site.after(
                            CONNECT_MILLIS / 2,
                            () -> fail(endpoint, passage, pool.live().cutOffSince(node.worker, arrivedNanos)));
                } else {
                    end(endpoint, passage, again);
                }
            });
        } else {
            end(endpoint, passage, result);
        }
    }

    private void end(Endpoint endpoint, Passage passage, ProbeResult result) {
        if (result.outcome() == ProbeResult.Outcome.FAIL) {
            fail(endpoint, passage, false);
            return;
        }
        passage.answered(Answer.OK, node.worker.nowNanos());
        passage.end();
        endpoint.passOver().succeeded();
        if (session != null) {
            session.accepted(endpoint);
            session.end();
        }
        onServed.accept(endpoint.address().getAddress().getHostAddress());
    }

    private void fail(Endpoint endpoint, Passage passage, boolean ownNetwork) {
        if (ownNetwork) {
            passage.end();
        } else {
            passage.failed(node.worker.nowNanos());
            endpoint.unreachable("failed", node.worker.nowNanos());
        }
        tried.add(endpoint);
        attempt();
    }
}
