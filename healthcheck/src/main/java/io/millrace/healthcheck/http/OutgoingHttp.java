package io.millrace.healthcheck.http;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.healthcheck.thread.ThreadScope;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client of the control plane. It uses the {@link EnvironmentProxy}, and follows no redirects.
 *
 * <p>Threading: any thread. Ownership: it needs no closing. The threads and connections for a server exist from the
 * first request until {@value #LINGER_SECONDS} s after the last one, so the requests under way bound their number.
 */
@NullMarked
public final class OutgoingHttp {
    /** Long enough that a caller with a request each second keeps its connection. */
    private static final long LINGER_SECONDS = 2;

    /** They resolve names, which blocks. Their queue has no bound, because a rejected task breaks the JDK's client. */
    private static final int THREADS_PER_SERVER = 2;

    /** The settings that requests must share to share connections. */
    record Server(
            String authority,
            List<Certificate> trusted,
            @Nullable SSLContext tls,
            boolean direct,
            Duration connectTimeout) {}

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

    /** The JDK's client for one server. */
    final class Connections {
        final HttpClient client;
        final ScheduledExecutorService timer = OnDemandThread.named("millrace-http-timer");
        private final ThreadPoolExecutor threads =
                OnDemandThread.pool("millrace-http", THREADS_PER_SERVER, Integer.MAX_VALUE);
        private final ThreadGroup selectorGroup = Thread.currentThread().getThreadGroup();
        private final Server server;
        private final ThreadScope scope = ThreadScope.current();
        private long acquired;
        private long released;

        private Connections(Server server) {
            this.server = server;
            // HTTP/1.1, so that giving up a request also closes its connection. No Authenticator: with one, Java 17
            // drops the Authorization header of a request.
            HttpClient.Builder builder = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .connectTimeout(server.connectTimeout())
                    .executor(threads);
            SSLContext tls = server.trusted().isEmpty() ? server.tls() : TrustedCas.context(server.trusted());
            if (tls != null) {
                builder.sslContext(tls);
            }
            client = (server.direct() ? builder.proxy(HttpClient.Builder.NO_PROXY) : builder).build();
        }

        void release() {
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
            // Java 17 cannot close a client, but its selector thread closes the connections when it is interrupted.
            // If a JDK names that thread otherwise, it ends when the client is garbage-collected.
            String name = client.toString().replaceFirst(".*\\((\\d+)\\)", "HttpClient-$1-SelectorManager");
            for (Thread thread : ThreadScope.threadsOf(selectorGroup)) {
                if (thread.getName().equals(name)) {
                    scope.add(thread);
                    thread.interrupt();
                }
            }
            // No shutdown: the client still submits tasks while it closes.
            threads.setKeepAliveTime(1, TimeUnit.MILLISECONDS);
            timer.shutdown();
        }
    }
}
