package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.EndpointUser;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands each health decision on one pool to the data path: the routing, which endpoints are DOWN, and {@code close-on-down}.
 *
 * <p>Threading: the health loop.
 */
@NullMarked
final class RoutingUpdates implements Consumer<Routing> {

    private static final Logger LOG = LoggerFactory.getLogger(RoutingUpdates.class);

    private final Pool pool;
    private final List<Worker> workers;
    private final Runnable probeSoon;

    /** {@code probeSoon} brings the next probes of the pool's DOWN endpoints forward; any thread may run it. */
    RoutingUpdates(Pool pool, List<Worker> workers, Runnable probeSoon) {
        this.pool = pool;
        this.workers = workers;
        this.probeSoon = probeSoon;
    }

    /* DOWN marks are cleared before the routing changes and set after it, so that a mark never rules out what the routing offers. */
    @Override
    public void accept(Routing routing) {
        List<Endpoint> endpoints = pool.endpoints();
        List<Endpoint> down = routing.down().stream().mapToObj(endpoints::get).toList();
        List<Endpoint> held = routing.held().stream().mapToObj(endpoints::get).toList();
        for (Endpoint marked : pool.live().downEndpoints().replaceMarked(down, held)) {
            if (pool.has(marked)) {
                int member = pool.placeOf(marked);
                if (!routing.down().get(member)) {
                    marked.outage().markNotDown();
                }
                marked.outage().markHeld(routing.held().get(member));
            }
        }
        held.forEach(endpoint -> endpoint.outage().markHeld(true));
        pool.route(routing);
        long nowNanos = NanoClock.now();
        List<Endpoint> newlyDown = new ArrayList<>();
        for (Endpoint endpoint : down) {
            if (endpoint.outage().markDown(nowNanos)) {
                newlyDown.add(endpoint);
            }
        }
        pool.live().downEndpoints().update(down, probeSoon, nowNanos);
        pool.live().follow(pool, nowNanos);
        if (!newlyDown.isEmpty() && pool.config().connections().closeOnDown()) {
            closeConnections(newlyDown);
        }
    }

    /* Matches by address, because a connection may be older than the reload that made the current Endpoint. */
    private void closeConnections(List<Endpoint> endpoints) {
        for (Endpoint endpoint : endpoints) {
            long open = endpoint.connections().sum();
            if (open > 0) {
                LOG.info("endpoint {} is DOWN: close-on-down closes its connections ({})", endpoint, open);
            }
        }
        Set<InetSocketAddress> addresses =
                endpoints.stream().map(Endpoint::address).collect(Collectors.toSet());
        Predicate<Endpoint> down =
                endpoint -> endpoint.identity().pool().equals(pool.name()) && addresses.contains(endpoint.address());
        for (Worker worker : workers) {
            worker.execute(() -> {
                worker.traffic(EndpointUser.class).forEach(user -> user.disconnectFrom(down, true));
                endpoints.forEach(endpoint -> endpoint.closeIdle(worker));
            });
        }
    }
}
