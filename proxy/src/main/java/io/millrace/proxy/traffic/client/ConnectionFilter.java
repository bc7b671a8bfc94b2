package io.millrace.proxy.traffic.client;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.ConnectionIds;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Workers;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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
 * @param destination tested on the workers with the address of this machine that the client has reached
 */
@NullMarked
public record ConnectionFilter(
        long id,
        @Nullable String listener,
        @Nullable Predicate<InetAddress> client,
        @Nullable Predicate<Endpoint> endpoint,
        @Nullable Predicate<InetAddress> destination) {

    public ConnectionFilter(
            long id,
            @Nullable String listener,
            @Nullable Predicate<InetAddress> client,
            @Nullable Predicate<Endpoint> endpoint) {
        this(id, listener, client, endpoint, null);
    }

    /** Selects all traffic to these addresses of this machine. */
    public static ConnectionFilter sentTo(Predicate<InetAddress> destination) {
        return new ConnectionFilter(ConnectionIds.NONE, null, null, null, destination);
    }

    /** Selects all traffic of these clients. */
    public static ConnectionFilter ofClients(Predicate<InetAddress> clients) {
        return new ConnectionFilter(ConnectionIds.NONE, null, clients, null);
    }

    /** Selects all traffic at these endpoints. */
    public static ConnectionFilter at(Predicate<Endpoint> endpoint) {
        return new ConnectionFilter(ConnectionIds.NONE, null, null, endpoint);
    }

    public boolean matches(
            long ofConnection,
            String listenerName,
            InetAddress address,
            @Nullable InetSocketAddress local,
            @Nullable Endpoint connectedTo) {
        return (id == ConnectionIds.NONE || id == ofConnection)
                && (listener == null || listener.equals(listenerName))
                && (endpoint == null || (connectedTo != null && endpoint.test(connectedTo)))
                && (destination == null || (local != null && destination.test(local.getAddress())))
                && (client == null || client.test(address));
    }

    /** Whether it selects a connection, or a request on it, that {@code from} has sent to {@code connectedTo}. */
    public boolean matches(DownstreamConnection connection, Client from, @Nullable Endpoint connectedTo) {
        // Finding the local address may take a system call.
        InetSocketAddress local = destination == null ? null : from.listenerAddress();
        return matches(
                connection.id(), connection.owner().name(), from.address().getAddress(), local, connectedTo);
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
