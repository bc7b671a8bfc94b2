package io.millrace.proxy.feature.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists Kubernetes objects, and then watches them. Threading: one thread; any may close it. */
@NullMarked
public final class KubernetesWatch implements AutoCloseable {

    /** Gets the objects. Every list replaces all that was known. */
    public interface Sink {
        void beginList();

        void put(JsonNode object) throws IOException;

        void remove(JsonNode object) throws IOException;

        default void endList() {}
    }

    private static final int GONE = 410;

    /** Between two requests, so that a server that ends each at once causes no busy loop. */
    private static final long SPACING_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final RegistryClients clients;
    private final RegistryServer server;
    private final String target;
    private final Duration listTimeout;
    private final long watchSeconds;
    private final Sink sink;

    /** Where the next watch goes on; null if a list is needed. */
    private @Nullable String version;

    private volatile @Nullable JsonResponse watch;
    private long askedNanos;

    /** @param target the path of the list, with its selectors */
    public KubernetesWatch(
            RegistryClients clients,
            RegistryServer server,
            String target,
            Duration listTimeout,
            Duration watchTime,
            Sink sink) {
        this.clients = clients;
        this.server = server;
        this.target = target;
        this.listTimeout = listTimeout;
        this.watchSeconds = Math.max(1, watchTime.toSeconds());
        this.sink = sink;
    }

    /** Waits for a list, an event or the regular end of a watch. Each confirms what the sink has. After an error, it lists again. */
    public void next() throws IOException, InterruptedException {
        try {
            if (version == null || !awaitEvent(version)) {
                list();
            }
        } catch (IOException | RuntimeException | VirtualMachineError e) {
            reset();
            throw e;
        }
    }

    /** How long to wait before {@link #next}. */
    public long pauseNanos() {
        return watch == null ? askedNanos + SPACING_NANOS - NanoClock.now() : 0;
    }

    private JsonResponse request(String query, Duration timeout) throws IOException, InterruptedException {
        askedNanos = NanoClock.now();
        return clients.send(
                server,
                HttpRequest.newBuilder(),
                target + query,
                RegistryClients.BEARER,
                timeout,
                RegistryClients.MAX_KUBERNETES_BYTES);
    }

    private void list() throws IOException, InterruptedException {
        reset();
        sink.beginList();
        try (JsonResponse response = request("", listTimeout)) {
            String listed = response.readList(sink::put).path("resourceVersion").asText("");
            JsonResponse.require(!listed.isEmpty());
            sink.endList();
            version = listed;
        }
    }

    /** Returns false if the server no longer has the changes since {@code since}. */
    private boolean awaitEvent(String since) throws IOException, InterruptedException {
        try {
            if (watch == null) {
                watch = request(
                        (target.contains("?") ? "&" : "?") + "watch=true&allowWatchBookmarks=true&timeoutSeconds="
                                + watchSeconds + "&resourceVersion=" + RegistryClients.encode(since),
                        RegistryClients.timeoutFor(Duration.ofSeconds(watchSeconds)));
            }
            JsonNode event = watch.next();
            if (event == null) {
                watch.close();
                watch = null;
            } else {
                apply(event.path("type").asText(), event.path("object"));
            }
            return true;
        } catch (RegistryClients.StatusException e) {
            if (e.status() != GONE) {
                throw e;
            }
            return false;
        }
    }

    private void apply(String type, JsonNode object) throws IOException {
        version = object.at("/metadata/resourceVersion").asText(version);
        switch (type) {
            case "ADDED", "MODIFIED" -> sink.put(object);
            case "DELETED" -> sink.remove(object);
            case "BOOKMARK" -> {}
            case "ERROR" ->
                throw new RegistryClients.StatusException(
                        object.path("code").asInt(), object.path("message").asText());
            default -> JsonResponse.require(false);
        }
    }

    @Override
    public void close() {
        JsonResponse open = watch;
        if (open != null) {
            open.close();
        }
    }

    /** Makes the next call list the objects. */
    public void reset() {
        close();
        watch = null;
        version = null;
    }
}
