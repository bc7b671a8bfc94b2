package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.EndpointFence;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.ConnectionPolicy.CloseOn;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Keeps both processes of an upgrade on one tier in each pool with {@code close-on: failback}. */
@NullMarked
final class FenceUpgrade implements UpgradePart {

    private static final StateMessage<Serving> SERVING = new StateMessage<>("serving-endpoints/1", Serving.class);

    /** The addresses that the old process may use, by pool. */
    record Serving(Map<String, Set<String>> pools) {}

    private final Supplier<Snapshot> snapshot;
    private final Inheritance inheritance;

    FenceUpgrade(Supplier<Snapshot> snapshot, Inheritance inheritance) {
        this.snapshot = snapshot;
        this.inheritance = inheritance;
    }

    private Stream<Pool> pools() {
        return snapshot.get().pools().all().stream()
                .filter(pool -> pool.config().connections().closeOn().contains(CloseOn.FAILBACK));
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
        return SERVING.receive(message, serving -> pools().forEach(pool -> {
            Set<String> addresses = serving.pools().getOrDefault(pool.name(), Set.of());
            pool.live().fence().succeed(new EndpointFence.Predecessor(addresses, inheritance::endPredecessor));
        }));
    }
}
