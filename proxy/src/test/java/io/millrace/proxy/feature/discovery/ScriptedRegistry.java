package io.millrace.proxy.feature.discovery;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;

/** An HTTP server that answers each request with the next reply, and waits for one if there is none. */
final class ScriptedRegistry implements AutoCloseable {
    /** Writes one response. */
    private interface Reply {
        void send(HttpExchange exchange) throws IOException, InterruptedException;
    }

    final List<String> targets = new CopyOnWriteArrayList<>();
    final List<String> tokens = new CopyOnWriteArrayList<>();
    private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    ScriptedRegistry() throws IOException {
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            targets.add(exchange.getRequestURI().toString());
            Stream.of("Authorization", "X-Consul-Token")
                    .map(exchange.getRequestHeaders()::getFirst)
                    .filter(Objects::nonNull)
                    .forEach(tokens::add);
            try (exchange) {
                replies.take().send(exchange);
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            }
        });
        server.start();
    }

    URI url() {
        return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    /** Single quotes in the body stand for double ones. */
    void reply(int status, String body, String... headerAndValue) {
        replies.add(exchange -> {
            for (int i = 0; i < headerAndValue.length; i += 2) {
                exchange.getResponseHeaders().add(headerAndValue[i], headerAndValue[i + 1]);
            }
            exchange.sendResponseHeaders(status, 0);
            write(exchange, body);
        });
    }

    /** Sends this much, and then nothing. */
    void fallSilent(String body) {
        replies.add(exchange -> {
            exchange.sendResponseHeaders(200, 0);
            write(exchange, body);
            new CountDownLatch(1).await();
        });
    }

    private static void write(HttpExchange exchange, String json) throws IOException {
        exchange.getResponseBody().write(json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
        exchange.getResponseBody().flush();
    }

    /** Each endpoint as "zone address weight state", sorted. */
    static List<String> texts(List<Instance> instances) {
        return instances.stream()
                .map(each ->
                        each.zone() + " " + Instance.text(each.address()) + " " + each.weight() + " " + each.state())
                .sorted()
                .toList();
    }

    @Override
    public void close() {
        threads.shutdownNow();
        server.stop(0);
    }
}
