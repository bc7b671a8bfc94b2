package io.millrace.proxy.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.util.concurrent.Callable;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A sample HTTP server that says who it is and what it was asked. */
final class WebServer implements SampleServer {

    private static final int THREADS = 8;
    private static final int MAX_DELAYED = 2000;

    static {
        // Read once by the JDK's server; without it head and body of an answer are 40 ms apart.
        System.setProperty("sun.net.httpserver.nodelay", "true");
    }

    private final String name;
    private final InetSocketAddress address;
    private HttpServer server;
    private ScheduledThreadPoolExecutor threads;
    private volatile boolean slow;

    WebServer(String name, InetSocketAddress address) {
        this.name = name;
        this.address = address;
    }

    @Override
    public InetSocketAddress address() {
        return address;
    }

    @Override
    public void start() throws IOException {
        server = HttpServer.create(address, 0);
        threads = new ScheduledThreadPoolExecutor(THREADS, Loopback.daemon(name));
        server.setExecutor(threads);
        server.createContext("/", this::receive);
        server.start();
    }

    @Override
    public void stop() {
        server.stop(0);
        threads.shutdownNow();
    }

    @Override
    public void slow(boolean on) {
        slow = on;
    }

    /** A delayed request holds no thread, so health checks never wait. Beyond the limit, its connection is closed. */
    private void receive(HttpExchange exchange) throws IOException {
        if (!slow || "millrace-probe".equals(exchange.getRequestHeaders().getFirst("User-Agent"))) {
            answer(exchange);
        } else if (threads.getQueue().size() < MAX_DELAYED) {
            Callable<Void> respond = () -> {
                answer(exchange);
                return null;
            };
            var unused = threads.schedule(respond, SampleSite.SLOW_SECONDS, TimeUnit.SECONDS);
        } else {
            exchange.close();
        }
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            boolean head = exchange.getRequestMethod().equals("HEAD");
            byte[] body = body(exchange).getBytes(UTF_8);
            exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
            exchange.getResponseHeaders().set("X-Served-By", name);
            exchange.sendResponseHeaders(200, head ? -1 : body.length);
            if (!head) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    private String body(HttpExchange exchange) {
        return "%s answers %s %s (for %s)%n"
                .formatted(
                        name,
                        exchange.getRequestMethod(),
                        exchange.getRequestURI(),
                        exchange.getRequestHeaders().getFirst("X-Forwarded-For"));
    }
}
