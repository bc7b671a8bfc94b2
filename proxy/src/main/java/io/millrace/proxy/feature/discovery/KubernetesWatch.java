package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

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
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int FIRST_SERVER_ERROR = 500;
    private static final int PAGE_SIZE = 500;

    /** A list is quicker than more watches of one second each. */
    private static final int MAX_CATCH_UP_WATCHES = 3;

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

    /** Whether a watch has failed, and the changes since then are still missing. */
    private boolean behind;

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

    /**
     * Waits for a list, an event or the regular end of a watch. Each confirms what the sink has. After an error, it returns
     * only when the sink has all the changes that it missed.
     */
    public void next() throws IOException, InterruptedException {
        try {
            if (version == null || !(behind ? catchUp() : awaitEvent(watchSeconds))) {
                list();
            }
        } catch (IOException e) {
            // Only one try: during an outage, the server may be restored from a backup and then reuse versions.
            if (behind
                    || (e instanceof RegistryClients.StatusException refused
                            && refused.status() < FIRST_SERVER_ERROR
                            && refused.status() != TOO_MANY_REQUESTS)) {
                reset();
            } else {
                endWatch();
                behind = true;
            }
            throw e;
        } catch (RuntimeException | VirtualMachineError e) {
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
                query.isEmpty() ? target : target + (target.contains("?") ? "&" : "?") + query,
                RegistryClients.BEARER,
                timeout,
                RegistryClients.MAX_KUBERNETES_BYTES);
    }

    private void list() throws IOException, InterruptedException {
        try {
            list("limit=" + PAGE_SIZE);
        } catch (RegistryClients.StatusException e) {
            if (e.status() != GONE) {
                throw e;
            }
            // The snapshot expired between two pages, and could do so again.
            list("");
        }
    }

    private void list(String limit) throws IOException, InterruptedException {
        reset();
        sink.beginList();
        long deadlineNanos = NanoClock.now() + listTimeout.toNanos();
        JsonNode page = readPage(limit, listTimeout, sink::put);
        while (!page.path("continue").asString("").isEmpty()) {
            long leftNanos = deadlineNanos - NanoClock.now();
            if (leftNanos <= 0) {
                throw new IOException("timed out");
            }
            String query = limit + "&continue="
                    + RegistryClients.encode(page.path("continue").asString(""));
            page = readPage(query, Duration.ofNanos(leftNanos), sink::put);
        }
        sink.endList();
        version = page.path("resourceVersion").asString("");
    }

    /** Returns the metadata of the page. */
    private JsonNode readPage(String query, Duration timeout, JsonResponse.ItemReader reader)
            throws IOException, InterruptedException {
        try (JsonResponse response = request(query, timeout)) {
            JsonNode metadata = response.readList(reader);
            // Reading to the end keeps the connection.
            JsonResponse.require(!metadata.path("resourceVersion").asString("").isEmpty() && response.next() == null);
            return metadata;
        }
    }

    /**
     * Reads the missed changes, or returns false if a list is needed. A watch does not mark the end of its backlog, so this
     * uses short ones, until one is empty or reaches the server's version.
     */
    private boolean catchUp() throws IOException, InterruptedException {
        long current = number(readPage("limit=1", listTimeout, item -> {})
                .path("resourceVersion")
                .asString(""));
        // A server that was restored from a backup accepts a version that it has not reached, and then stays silent.
        if (number(version) < 0 || current < number(version)) {
            return false;
        }
        for (int i = 0; behind && i < MAX_CATCH_UP_WATCHES; i++) {
            String before = version;
            do {
                if (!awaitEvent(1)) {
                    return false;
                }
            } while (watch != null);
            behind = !Objects.equals(version, before) && number(version) < current;
        }
        return !behind;
    }

    /** Negative if the version is not a number. */
    private static long number(@Nullable String version) {
        return version != null && version.matches("[0-9]{1,18}") ? Long.parseLong(version) : -1;
    }

    /** Returns false if the server no longer has the changes since {@link #version}. */
    private boolean awaitEvent(long seconds) throws IOException, InterruptedException {
        try {
            if (watch == null) {
                watch = request(
                        "watch=true&allowWatchBookmarks=true&timeoutSeconds=" + seconds + "&resourceVersion="
                                + RegistryClients.encode(Objects.requireNonNull(version)),
                        RegistryClients.timeoutFor(Duration.ofSeconds(seconds)));
            }
            JsonNode event = watch.next();
            if (event == null) {
                endWatch();
            } else {
                apply(event.path("type").asString(""), event.path("object"));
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
        switch (type) {
            case "ADDED", "MODIFIED" -> sink.put(object);
            case "DELETED" -> sink.remove(object);
            case "BOOKMARK" -> {}
            case "ERROR" ->
                throw new RegistryClients.StatusException(
                        object.path("code").asInt(0), object.path("message").asString(""));
            default -> JsonResponse.require(false);
        }
        version = object.at("/metadata/resourceVersion").asString(version);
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
        endWatch();
        version = null;
        behind = false;
    }

    private void endWatch() {
        close();
        watch = null;
    }
}
