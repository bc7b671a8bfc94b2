package io.millrace.proxy.traffic.client;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.ConnectionIds;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Workers;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Selects client connections and UDP flows. All parts that are set must match.
 *
 * @param id {@link ConnectionIds#NONE} for any
 * @param client tested on the workers with a connection's address, and with the real client of each open request
 * @param endpoint tested on the workers
 */
@NullMarked
public record ConnectionFilter(
        long id,
        @Nullable String listener,
        @Nullable Predicate<InetAddress> client,
        @Nullable Predicate<Endpoint> endpoint) {

    public boolean matches(
            long ofConnection, String listenerName, InetAddress address, @Nullable Endpoint connectedTo) {
        return (id == ConnectionIds.NONE || id == ofConnection)
                && (listener == null || listener.equals(listenerName))
                && (endpoint == null || (connectedTo != null && endpoint.test(connectedTo)))
                && (client == null || client.test(address));
    }

    /** Whether it selects a connection, or a request on it, that {@code from} has sent to {@code connectedTo}. */
    public boolean matches(DownstreamConnection connection, Client from, @Nullable Endpoint connectedTo) {
        return matches(
                connection.id(), connection.owner().name(), from.address().getAddress(), connectedTo);
    }

    /**
     * Ends what it selects on all workers, and counts the connections and flows that were affected. The access log says
     * {@code disconnected}. Threading: any thread; the future completes on a worker.
     */
    public CompletableFuture<Integer> disconnect(Workers workers) {
        return workers.all().stream()
                .map(worker -> CompletableFuture.supplyAsync(
                        () -> worker.traffic(Disconnectable.class).stream()
                                .mapToInt(each -> each.disconnect(this))
                                .sum(),
                        worker::execute))
                .reduce(CompletableFuture.completedFuture(0), (one, other) -> one.thenCombine(other, Integer::sum));
    }
}
