package io.millrace.proxy.lab.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** An HTTP backend with an address of its own in 10.1.0.0/16, because Kubernetes refuses loopback addresses. */
final class ServiceInstance implements AutoCloseable {
    static final int PORT = 8000;
    static final String GET = "GET / HTTP/1.1\r\nHost: shop\r\n\r\n";
    static final String POST = "POST / HTTP/1.1\r\nHost: shop\r\nContent-Length: 5\r\n\r\norder";

    private final String host;
    private final String zone;
    private final HttpServer server;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicLong requests = new AtomicLong();
    private final AtomicBoolean holdNextPost = new AtomicBoolean();
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    ServiceInstance(int number, String zone) throws IOException {
        this.host = "10.1.0." + number;
        this.zone = zone;
        server = HttpServer.create(new InetSocketAddress(host, PORT), 0);
        server.createContext("/", this::serve);
        server.createContext("/health", exchange -> respond(exchange, 200));
        server.setExecutor(threads);
        server.start();
    }

    /** Makes the addresses of instances local. Only for a test in its own network. */
    static void addAddresses() throws IOException, InterruptedException {
        assertThat(Shell.HOST.run("ip route show default"))
                .as("routes out of the test's network")
                .isEmpty();
        Shell.HOST.run("ip address replace 10.1.0.0/16 dev lo");
    }

    private void serve(HttpExchange exchange) throws IOException {
        requests.incrementAndGet();
        boolean post = exchange.getRequestMethod().equals("POST");
        String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        if (post && holdNextPost.getAndSet(false)) {
            released.join();
        }
        respond(exchange, body.equals(post ? "order" : "") ? 200 : 400);
    }

    private void respond(HttpExchange exchange, int status) throws IOException {
        try (exchange) {
            exchange.getResponseHeaders().set("x-served-by", host);
            exchange.sendResponseHeaders(status, -1);
        }
    }

    String host() {
        return host;
    }

    String address() {
        return host + ":" + PORT;
    }

    String zone() {
        return zone;
    }

    /** Without health checks. */
    long requests() {
        return requests.get();
    }

    void awaitRequest() {
        long before = requests();
        Poll.until(() -> "a request to " + host, () -> requests() > before);
    }

    /** Waits for a POST, and leaves it without a response until {@link #releasePost}. */
    void holdPost() {
        holdNextPost.set(true);
        Poll.until(() -> "a POST to " + host, () -> !holdNextPost.get());
    }

    void releasePost() {
        released.complete(null);
    }

    /** Cuts its connections. */
    @Override
    public void close() {
        if (!threads.isShutdown()) {
            releasePost();
            server.stop(0);
            threads.shutdown();
        }
    }
}
