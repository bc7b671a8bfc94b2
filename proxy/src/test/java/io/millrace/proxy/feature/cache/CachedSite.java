package io.millrace.proxy.feature.cache;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A node with a cache in front of one backend, whose responses the test writes. */
final class CachedSite implements AutoCloseable {

    static final String FRESH = "Cache-Control: max-age=600\r\n";

    /** Also stored from a request with a cookie or an unknown header. */
    static final String PUBLIC = "Cache-Control: public, max-age=600\r\n";

    /** Expired on arrival, so no test has to wait for that. */
    static final String EXPIRED = "Cache-Control: max-age=600\r\nAge: 700\r\n";

    /** A request that the backend has not responded to. */
    record Held(WireRequest request, BackendConnection connection) {}

    final List<WireRequest> requests = new CopyOnWriteArrayList<>();
    final RecordingBackend backend;
    final TestNode node;

    private final BlockingQueue<Held> held = new LinkedBlockingQueue<>();
    private volatile Function<WireRequest, String> responses = request -> null;

    /** {@code config} has "BACKEND" for the backend's address. */
    CachedSite(int workers, String config) throws Exception {
        backend = RecordingBackend.start(connection -> {
            for (WireRequest each = connection.requestOrNull(); each != null; each = connection.requestOrNull()) {
                requests.add(each);
                String response = responses.apply(each);
                if (response == null) {
                    held.add(new Held(each, connection));
                } else {
                    connection.send(response);
                }
            }
        });
        node = TestNode.start(workers, config.replace("BACKEND", backend.address()));
    }

    static CachedSite start(String listenerKeys) throws Exception {
        return new CachedSite(2, config("", listenerKeys));
    }

    static String config(String topLevel, String listenerKeys) {
        return topLevel + "\nlisteners: [ { name: web, bind: \"127.0.0.1:0\", protocol: http, http2: { enabled: on }, "
                + listenerKeys + " } ]\npools: [ { name: app, endpoints: [ \"BACKEND\" ] } ]\n";
    }

    void reload(String config) throws Exception {
        node.reload(config.replace("BACKEND", backend.address()));
    }

    /** A null response holds the request for {@link #nextHeld}. */
    void respond(Function<WireRequest, String> next) {
        responses = next;
    }

    void respond(String body, String headers) {
        respond(request -> Answers.ok(body, headers));
    }

    void hold() {
        respond(request -> null);
    }

    Held nextHeld() throws InterruptedException {
        return Objects.requireNonNull(held.poll(20, TimeUnit.SECONDS), "no request has reached the backend");
    }

    WireResponse get(String target, String... headers) throws IOException {
        return node.exchange(request(target, headers));
    }

    /** Sends a request, and returns once the node has read it. */
    RawClient begin(String target, String... headers) throws IOException {
        return node.connect().sendSeen(request(target, headers));
    }

    static String request(String target, String... headers) {
        return "GET " + target + " HTTP/1.1\r\nHost: a\r\n"
                + Stream.of(headers).map(line -> line + "\r\n").collect(Collectors.joining()) + "\r\n";
    }

    static String status(WireResponse response) {
        return response.fields()
                .one("Cache-Status")
                .replaceFirst("; ttl=-?\\d+", "")
                .replace("millrace; ", "");
    }

    static String chunk(String text) {
        return Integer.toHexString(text.length()) + "\r\n" + text + "\r\n";
    }

    static String noise(long seed, int length) {
        byte[] bytes = new byte[length];
        new Random(seed).nextBytes(bytes);
        return new String(bytes, ISO_8859_1);
    }

    long outcomes(String outcome) {
        return (long) node.meter("millrace.policy.actions", "policy", "cache", "outcome", outcome);
    }

    @Override
    public void close() throws IOException {
        node.close();
        backend.close();
    }
}
