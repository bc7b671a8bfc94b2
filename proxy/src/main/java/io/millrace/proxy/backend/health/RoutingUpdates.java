package io.millrace.proxy.backend.health;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.pool.EndpointFence;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.EndpointUser;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands each health decision on one pool to the data path: the routing, which endpoints are DOWN, and {@code close-on}.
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

    @Override
    public void accept(Routing decided) {
        EndpointFence fence = pool.live().fence();
        CompletableFuture<Void> closed = new CompletableFuture<>();
        boolean closes = fence.follow(pool, decided, closed);
        try {
            route(fence.restrict(pool, decided));
        } finally {
            if (closes) {
                var unused = close(fence::excludes, false).thenAccept(closed::complete);
            }
        }
    }

    /* DOWN marks are cleared before the routing changes and set after it, so that a mark never rules out what the routing offers. */
    private void route(Routing routing) {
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
            Set<InetSocketAddress> addresses =
                    newlyDown.stream().map(Endpoint::address).collect(Collectors.toSet());
            var unused = close(endpoint -> addresses.contains(endpoint.address()), true);
        }
    }

    /**
     * Closes the pool's connections to the endpoints to {@code leave}, and completes when all workers have. It tests
     * the endpoints of earlier configurations too, because a connection may be older than a reload.
     */
    private CompletableFuture<Void> close(Predicate<Endpoint> leave, boolean down) {
        List<Endpoint> endpoints = pool.endpoints().stream().filter(leave).toList();
        for (Endpoint endpoint : endpoints) {
            long open = endpoint.connections().sum();
            if (open > 0) {
                String state = down ? "is DOWN" : "is not in service";
                LOG.info("endpoint {} {}: close-on closes its connections ({})", endpoint, state, open);
            }
        }
        Predicate<Endpoint> ofPool = endpoint -> endpoint.identity().pool().equals(pool.name()) && leave.test(endpoint);
        return CompletableFuture.allOf(workers.stream()
                .map(worker -> {
                    CompletableFuture<Void> done = new CompletableFuture<>();
                    worker.execute(() -> {
                        try {
                            worker.traffic(EndpointUser.class).forEach(user -> user.disconnectFrom(ofPool, down));
                            endpoints.forEach(endpoint -> endpoint.closeIdle(worker));
                        } finally {
                            // Some transports close their sockets only in the next turn.
                            var unused = worker.loop().schedule(() -> done.complete(null), 1, TimeUnit.MILLISECONDS);
                        }
                    });
                    return done;
                })
                .toArray(CompletableFuture<?>[]::new));
    }
}
