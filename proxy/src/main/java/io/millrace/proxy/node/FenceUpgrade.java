package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.EndpointFence;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.OldProcess;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps both processes of an upgrade on one tier in each pool with {@code close-on: failback}. */
@NullMarked
final class FenceUpgrade implements UpgradePart {

    private static final Logger LOG = LoggerFactory.getLogger(FenceUpgrade.class);
    private static final StateMessage<Serving> SERVING = new StateMessage<>("serving-endpoints/1", Serving.class);
    private static final StateMessage<Leave> LEAVE = new StateMessage<>("leave-pool/1", Leave.class);

    /** The addresses that the old process may use, by pool. */
    record Serving(Map<String, Set<String>> pools) {}

    /** To the old process: the successor is moving this pool's traffic. */
    record Leave(String pool) {}

    private final Supplier<Snapshot> snapshot;
    private final Workers workers;
    private final Inheritance inheritance;

    FenceUpgrade(Supplier<Snapshot> snapshot, Workers workers, Inheritance inheritance) {
        this.snapshot = snapshot;
        this.workers = workers;
        this.inheritance = inheritance;
    }

    private Stream<Pool> pools() {
        return snapshot.get().pools().all().stream()
                .filter(pool -> pool.config().connections().closeOnFailback());
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        Map<String, Set<String>> serving = pools().collect(
                        Collectors.toMap(Pool::name, pool -> pool.live().fence().handOver()));
        if (!serving.isEmpty()) {
            successor.send(SERVING.of(new Serving(serving)));
        }
    }

    @Override
    public void resume() {
        pools().forEach(pool -> pool.live().fence().resume());
    }

    @Override
    public boolean receive(TransferMessage message) {
        return SERVING.receive(
                message,
                serving -> pools().forEach(pool -> {
                    String name = pool.name();
                    Set<String> addresses = serving.pools().getOrDefault(name, Set.of());
                    pool.live().fence().succeed(new EndpointFence.Predecessor(addresses, () -> askToLeave(name)));
                }));
    }

    private CompletableFuture<?> askToLeave(String pool) {
        OldProcess old = inheritance.oldProcess().orElse(null);
        if (old == null) {
            return CompletableFuture.completedFuture(null);
        }
        return old.endConnections(LEAVE.of(new Leave(pool))).exceptionallyCompose(_ -> {
            LOG.warn("pool {}: the old process has not confirmed that it closed its connections; killing it", pool);
            return old.kill().thenApply(_ -> 0);
        });
    }

    @Override
    public Optional<Integer> endConnections(TransferMessage request) {
        return LEAVE.read(request).map(Leave::pool).map(name -> {
            pools().filter(pool -> pool.name().equals(name))
                    .forEach(pool -> pool.live().fence().leave());
            int ended = ConnectionFilter.at(each -> each.identity().pool().equals(name))
                    .disconnect(workers)
                    .join();
            LOG.info("pool {}: the successor moves the traffic, so close-on closes {} connections", name, ended);
            return ended;
        });
    }
}
