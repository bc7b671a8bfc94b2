package io.millrace.proxy.feature.kubernetes;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Enough of an API server for quick tests: lists, watches, status, Events and a Lease. It neither validates nor sets defaults. */
public final class FakeApi implements AutoCloseable {

    private record Change(ObjectKind kind, String json) {}

    private record Reply(int status, Object body) {}

    private final Map<String, ObjectNode> byPath = new LinkedHashMap<>();
    private final List<Change> changes = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final HttpServer server;
    private volatile String failingPaths = "";
    private final Set<String> refusedPaths = new HashSet<>();
    private int failure;
    private volatile String policyVersion = "v1";
    private int statusWrites;

    public FakeApi() throws IOException {
        this(0);
    }

    public FakeApi(int port) throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 64);
        server.setExecutor(threads);
        server.createContext("/", this::serve);
        server.start();
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private static String listPath(ObjectKind kind) {
        return kind.path(kind == ObjectKind.CONFIG_MAP ? "default" : "");
    }

    private static String path(JsonNode object) {
        ObjectKey key = Manifests.keyOf(object);
        return key.kind().path(key.namespace()) + "/" + key.name();
    }

    /** Creates or replaces objects. Each new one is younger than all before it. */
    public synchronized void apply(String... manifests) {
        for (String manifest : manifests) {
            ObjectNode object = Manifests.parse(manifest);
            JsonNode before = get(manifest);
            object.withObject("/metadata")
                    .put("uid", before.at("/metadata/uid").asString("uid" + changes.size()))
                    .put(
                            "creationTimestamp",
                            before.at("/metadata/creationTimestamp")
                                    .asString(Instant.ofEpochSecond(changes.size())
                                            .toString()))
                    .put("generation", before.at("/metadata/generation").asInt() + 1);
            if (before.has("status")) {
                object.putIfAbsent("status", before.get("status"));
            }
            byPath.put(path(object), object);
            announce("MODIFIED", object);
        }
    }

    public synchronized void delete(String manifest) {
        announce("DELETED", byPath.remove(path(Manifests.parse(manifest))));
    }

    /** The stored object with the kind and name of this manifest. */
    public synchronized JsonNode get(String manifest) {
        return byPath.getOrDefault(path(Manifests.parse(manifest)), JsonMappers.SHARED.createObjectNode())
                .deepCopy();
    }

    /** Each as {@code NAME: message}. */
    public synchronized List<String> events() {
        return byPath.values().stream()
                .filter(each -> each.has("involvedObject"))
                .map(each -> each.at("/involvedObject/name").asString() + ": "
                        + each.path("message").asString())
                .toList();
    }

    synchronized boolean hasRefused(ObjectKind kind) {
        return refusedPaths.contains(listPath(kind));
    }

    public synchronized int statusWrites() {
        return statusWrites;
    }

    /** Ends the watches of the paths that match, and responds to them with this status until the next call. */
    public synchronized void fail(String pathRegex, int status) {
        failingPaths = pathRegex;
        failure = status;
        notifyAll();
    }

    /** Sends an event to the watches. It does not change the lists. */
    synchronized void announce(String type, ObjectNode object) {
        object.withObject("/metadata").put("resourceVersion", String.valueOf(changes.size() + 1));
        changes.add(
                new Change(Manifests.keyOf(object).kind(), "{\"type\":\"" + type + "\",\"object\":" + object + "}\n"));
        notifyAll();
    }

    /** Serves BackendTLSPolicies only in this version, and in none if it is empty. */
    void servePoliciesAs(String version) {
        policyVersion = version;
    }

    private String asStored(String path) {
        if (!path.contains("/backendtlspolicies") || path.matches(failingPaths)) {
            return path;
        }
        return path.contains("/" + policyVersion + "/")
                ? path.replace("/" + policyVersion + "/", "/v1/")
                : "/namespaces/none/";
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            String path = asStored(exchange.getRequestURI().getPath());
            String query = String.valueOf(exchange.getRequestURI().getQuery());
            Reply reply = reply(
                    exchange.getRequestMethod(),
                    path,
                    JsonMappers.SHARED.readTree(exchange.getRequestBody().readAllBytes()));
            exchange.sendResponseHeaders(reply.status(), 0);
            if (reply.status() == 200 && query.contains("watch=true")) {
                watch(path, query, exchange.getResponseBody());
            } else {
                exchange.getResponseBody().write(JsonMappers.SHARED.writeValueAsBytes(reply.body()));
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /** A watch of one second ends right after its backlog. */
    private void watch(String path, String query, OutputStream out) throws IOException, InterruptedException {
        for (int next = Integer.parseInt(query.replaceFirst(".*resourceVersion=", "")); ; next++) {
            out.flush();
            Change change;
            synchronized (this) {
                while (next >= changes.size() && !path.matches(failingPaths)) {
                    if (query.contains("timeoutSeconds=1&")) {
                        return;
                    }
                    wait();
                }
                if (path.matches(failingPaths)) {
                    return;
                }
                change = changes.get(next);
            }
            if (listPath(change.kind()).equals(path)) {
                out.write(change.json().getBytes(StandardCharsets.UTF_8));
            }
        }
    }

    private synchronized Reply reply(String method, String path, JsonNode body) {
        if (path.matches(failingPaths)) {
            refusedPaths.add(path);
            return new Reply(failure, Map.of("message", "refused"));
        }
        if (path.matches("/apis/[^/]+/[^/]+")) {
            String name = path.endsWith("/" + policyVersion) ? "backendtlspolicies" : "httproutes";
            return new Reply(200, Map.of("resources", List.of(Map.of("name", name))));
        }
        if ((!path.contains("/namespaces/") || path.endsWith("/configmaps")) && method.equals("GET")) {
            List<ObjectNode> items = byPath.values().stream()
                    .filter(each -> each.has("kind")
                            && listPath(Manifests.keyOf(each).kind()).equals(path))
                    .map(ObjectNode::deepCopy)
                    .toList();
            return new Reply(
                    200, Map.of("metadata", Map.of("resourceVersion", String.valueOf(changes.size())), "items", items));
        }
        String place = method.equals("POST")
                ? path + "/" + body.at("/metadata/name").asString()
                : path.replaceFirst("/status$", "");
        ObjectNode stored = byPath.get(place);
        JsonNode version = body.at("/metadata/resourceVersion");
        if (stored == null && !method.equals("POST")) {
            return new Reply(404, Map.of());
        } else if (stored != null
                && !method.equals("GET")
                && !stored.at("/metadata/resourceVersion").equals(version)) {
            return new Reply(409, Map.of());
        } else if (method.equals("PATCH")) {
            statusWrites++;
            stored.withObject("/status").setAll(body.withObject("/status"));
            announce("MODIFIED", stored);
        } else if (!method.equals("GET")) {
            body.withObject("/metadata").put("resourceVersion", String.valueOf(version.asInt(0) + 1));
            byPath.put(place, (ObjectNode) body);
            if (path.contains("/configmaps")) {
                announce("MODIFIED", (ObjectNode) body);
            }
        }
        return new Reply(200, byPath.get(place).deepCopy());
    }

    @Override
    public void close() {
        threads.shutdownNow();
        server.stop(0);
    }
}
