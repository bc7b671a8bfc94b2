package io.millrace.healthcheck.http;

import io.millrace.healthcheck.thread.OnDemandThread;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.hc.core5.util.TimeValue;
import org.jspecify.annotations.NullMarked;

/**
 * The HTTP client of the control plane. It uses the {@link EnvironmentProxy}, and follows no redirects.
 * Why Apache HttpClient: the JDK's client connects only to the first address of a name.
 *
 * <p>Threading: any thread. Ownership: it needs no closing. The threads and connections for a server exist from the
 * first request until {@value #LINGER_SECONDS} s after the last one, so the requests under way bound their number.
 */
@NullMarked
public final class OutgoingHttp {
    /** Long enough that a caller with a request each second keeps its connection. */
    private static final long LINGER_SECONDS = 2;

    private static final int LOOKUPS_PER_SERVER = 2;

    private final AddressOrder order = new AddressOrder();
    private final Map<Server, Connections> servers = new HashMap<>();
    private boolean lingering = true;

    /**
     * Begins a GET request.
     *
     * @param timeout for the whole exchange, from the name lookup to the end of the body
     * @param maxBytes of the response body
     */
    public OutgoingRequest request(URI url, Duration timeout, long maxBytes) {
        return request(HttpRequest.newBuilder(url), timeout, maxBytes);
    }

    /** Begins a request whose URL, method, headers and body are set in {@code message}. */
    public OutgoingRequest request(HttpRequest.Builder message, Duration timeout, long maxBytes) {
        return new OutgoingRequest(this, message, timeout, maxBytes);
    }

    /** Closes the idle connections now, and from now on every other one as soon as its server has no request. */
    public synchronized void stopLingering() {
        lingering = false;
        List.copyOf(servers.values()).forEach(connections -> connections.closeIfUnusedSince(connections.acquired));
    }

    /** The caller must {@link Connections#release} the result once. */
    synchronized Connections acquire(Server server) {
        Connections connections = servers.computeIfAbsent(server, Connections::new);
        connections.acquired++;
        return connections;
    }

    /** The connections to one server. The lock of the client guards the counts. */
    final class Connections {
        final Server server;
        private final ScheduledExecutorService timer = OnDemandThread.named("millrace-http-timer");
        private final ThreadPoolExecutor lookups =
                OnDemandThread.pool("millrace-http", LOOKUPS_PER_SERVER, Integer.MAX_VALUE);
        final ServerClient client;
        private long acquired;
        private long released;

        private Connections(Server server) {
            this.server = server;
            client = new ServerClient(server);
        }

        /** Fails {@code ended} after this time, unless the result is cancelled. */
        ScheduledFuture<?> limit(CompletableFuture<?> ended, Duration timeout) {
            Runnable expire = () -> ended.completeExceptionally(new HttpTimeoutException("deadline"));
            return timer.schedule(expire, timeout.toMillis(), TimeUnit.MILLISECONDS);
        }

        /** The addresses to try, in order. It gives up when {@code ended} fails. */
        List<InetSocketAddress> resolve(CompletableFuture<?> ended) throws ExecutionException, InterruptedException {
            FutureTask<List<InetSocketAddress>> lookup = new FutureTask<>(server::resolve);
            lookups.execute(lookup);
            var unused = ended.whenComplete((none, failure) -> {
                lookup.cancel(false);
                lookups.remove(lookup);
            });
            return order.sort(lookup.get());
        }

        Duration share(Duration remaining, Collection<InetSocketAddress> following) {
            return order.share(remaining, following);
        }

        /** Sends later requests to another address, if there is one. */
        void avoid(InetSocketAddress address) {
            order.demote(address);
            client.pool.closeIdle(TimeValue.ZERO_MILLISECONDS);
        }

        void release() {
            client.pool.closeExpired();
            synchronized (OutgoingHttp.this) {
                long requests = ++released;
                var unused = timer.schedule(
                        () -> closeIfUnusedSince(requests), lingering ? LINGER_SECONDS : 0, TimeUnit.SECONDS);
            }
        }

        private void closeIfUnusedSince(long requests) {
            synchronized (OutgoingHttp.this) {
                if (acquired != requests || released != requests || !servers.remove(server, this)) {
                    return;
                }
            }
            client.pool.close();
            lookups.shutdown();
            timer.shutdown();
        }
    }
}
