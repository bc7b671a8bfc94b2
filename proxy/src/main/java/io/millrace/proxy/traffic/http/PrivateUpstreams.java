package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.http.PrivateUpstream.Login;
import io.millrace.proxy.traffic.policy.Request;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The idle backend connections that belong to one client connection. They close with it.
 *
 * <p>Threading: the client connection's worker. Limits: {@value #MAX_IDLE} connections. The first uses the file descriptor
 * that every client connection has for its backend, so one login always works. Further ones count against the worker's
 * limit of idle connections. At either limit the oldest is closed, those without a login first.
 */
@NullMarked
public final class PrivateUpstreams {

    static final int MAX_IDLE = 32;

    private final Worker worker;

    /** Oldest first; null until the first is added, since most clients have none. */
    private @Nullable List<PrivateUpstream> idle;

    private boolean closed;

    public PrivateUpstreams(Worker worker) {
        this.worker = worker;
    }

    /**
     * Takes the best connection for a request to {@code pool}; null if there is none. A connection to an endpoint that is
     * down, ejected or in maintenance is never taken.
     *
     * @param credentials whether the request has credentials of a connection-based scheme
     * @param multiplexed whether the client sends requests concurrently, so that one may come between the steps of a login
     */
    @Nullable
    PrivateUpstream take(Pool pool, Request request, boolean credentials, boolean multiplexed) {
        if (idle == null) {
            return null;
        }
        PrivateUpstream best = null;
        for (int i = 0; i < idle.size(); i++) {
            PrivateUpstream each = idle.get(i);
            boolean disturbsHandshake = multiplexed && !credentials && each.login() == Login.HANDSHAKE;
            boolean better = best == null || rank(each, credentials) > rank(best, credentials);
            if (each.pinned()
                    && better
                    && !disturbsHandshake
                    && pool.keeps(each.endpoint())
                    && each.belongsTo(request.realClient())) {
                best = each;
            }
        }
        if (best != null) {
            remove(best);
        }
        return best;
    }

    /** Takes the newest connection to {@code endpoint} that is not pinned and has an allowed version; null for none. */
    @Nullable
    PrivateUpstream takeFor(Endpoint endpoint, Request request, boolean http1, boolean http2) {
        if (idle == null) {
            return null;
        }
        for (int i = idle.size() - 1; i >= 0; i--) {
            PrivateUpstream each = idle.get(i);
            boolean fits = each.connection().multiplexed() ? http2 : http1;
            if (fits
                    && each.connection().roomy()
                    && !each.pinned()
                    && each.endpoint().equals(endpoint)) {
                remove(each);
                each.user = request.realClient();
                return each;
            }
        }
        return null;
    }

    /** Credentials continue a handshake; a request without them relies on a complete login. */
    private static int rank(PrivateUpstream connection, boolean credentials) {
        return switch (connection.login()) {
            case NONE -> 1;
            case HANDSHAKE -> credentials ? 2 : 0;
            case COMPLETE -> credentials ? 0 : 2;
        };
    }

    boolean tryAdd(PrivateUpstream connection) {
        if (closed) {
            return false;
        }
        if (idle == null) {
            idle = new ArrayList<>(2);
        }
        while (!idle.isEmpty()
                && (idle.size() == MAX_IDLE || !worker.idleUpstreams().tryTake())) {
            PrivateUpstream victim = leastValuable(idle);
            if (connection.login() == Login.NONE && victim.login() != Login.NONE) {
                return false;
            }
            remove(victim);
            victim.closeIdle();
        }
        idle.add(connection);
        connection.idleSinceNanos = worker.coarseNanos();
        connection.endpoint().reserved(worker).add(connection);
        return true;
    }

    private static PrivateUpstream leastValuable(List<PrivateUpstream> connections) {
        return connections.stream()
                .filter(each -> each.login() == Login.NONE)
                .findFirst()
                .orElse(connections.get(0));
    }

    void remove(PrivateUpstream connection) {
        if (idle != null && idle.remove(connection)) {
            connection.endpoint().reserved(worker).remove(connection);
            if (!idle.isEmpty()) {
                worker.idleUpstreams().giveBack();
            }
        }
    }

    /** Whether a backend has logged the client in on one of the connections, or is doing so. */
    public boolean hasLogin() {
        return idle != null && idle.stream().anyMatch(each -> each.login() != Login.NONE);
    }

    /** The client connection has ended. */
    public void close() {
        closed = true;
        if (idle != null) {
            List.copyOf(idle).forEach(PrivateUpstream::closeIdle);
        }
    }

    /** Adds the idle HTTP/1.1 connections to the current part of {@code footprint}. HTTP/2 connections report themselves. */
    public void measure(Footprint footprint) {
        if (idle != null) {
            for (PrivateUpstream each : idle) {
                if (!each.connection().multiplexed()) {
                    each.connection().measure(footprint);
                }
            }
        }
    }
}
