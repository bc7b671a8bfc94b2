package io.millrace.gtm.server;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The open TCP connections of a server, in order of their last query, and their limits. Runs on the event loop. */
@NullMarked
final class TcpConnections {

    private static final long SWEEP_MILLIS = 50;

    final ServerState state;
    final QueryHandler handler;

    private final Set<TcpConnection> all = new LinkedHashSet<>();
    private final Map<Long, Set<TcpConnection>> bySource = new HashMap<>();
    private volatile int count;

    TcpConnections(ServerState state) {
        this.state = state;
        this.handler = new QueryHandler(state, true);
    }

    TcpLimits limits() {
        return state.active().settings().tcp();
    }

    /** Callable from any thread. */
    int count() {
        return count;
    }

    /** Admits a connection. Evicting the longest idle one keeps idle clients from locking out new ones. */
    void add(TcpConnection connection) {
        state.count(DnsCounter.TCP_ACCEPTED);
        evict(bySource.getOrDefault(connection.source(), Set.of()), limits().maxConnectionsPerSource());
        evict(all, limits().maxConnections());
        append(connection);
    }

    void markActive(TcpConnection connection) {
        if (remove(connection)) {
            append(connection);
        }
    }

    boolean remove(TcpConnection connection) {
        Set<TcpConnection> ofSource = bySource.get(connection.source());
        if (ofSource == null || !ofSource.remove(connection)) {
            return false;
        }
        if (ofSource.isEmpty()) {
            bySource.remove(connection.source());
        }
        all.remove(connection);
        count = all.size();
        return true;
    }

    void closeAll() {
        List.copyOf(all).forEach(TcpConnection::close);
    }

    /** Closes each connection at its next pause, and completes when none is left. Callable from any thread. */
    Future<Void> closeWhenQuiet(EventLoop loop) {
        Promise<Void> none = loop.newPromise();
        Runnable sweep = () -> {
            List.copyOf(all).stream().filter(TcpConnection::isQuiet).forEach(TcpConnection::close);
            if (all.isEmpty()) {
                none.trySuccess(null);
            }
        };
        Future<?> sweeps = loop.scheduleWithFixedDelay(sweep, 0, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
        return none.addListener(done -> sweeps.cancel(false));
    }

    private void append(TcpConnection connection) {
        bySource.computeIfAbsent(connection.source(), unused -> new LinkedHashSet<>())
                .add(connection);
        all.add(connection);
        count = all.size();
    }

    private void evict(Set<TcpConnection> connections, int limit) {
        while (connections.size() >= limit) {
            TcpConnection idlest = connections.iterator().next();
            remove(idlest);
            state.count(DnsCounter.TCP_EVICTED);
            idlest.close();
        }
    }
}
