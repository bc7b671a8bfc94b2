package io.millrace.proxy.feature.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lists the EndpointSlices of a Service, and then watches them. Every list replaces all that was known. */
@NullMarked
final class KubernetesSource implements EndpointSource {
    private static final int GONE = 410;
    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(15);

    /** Between two requests, so that a server that ends each at once causes no busy loop. */
    private static final long SPACING_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final SourceConfig.OfKubernetes config;
    private final SourceConfig.Server server;
    private final long watchSeconds;
    private final RegistryClients clients;
    private final Map<String, EndpointSlice> slices = new HashMap<>();

    /** Where the next watch goes on; null if a list is needed. */
    private @Nullable String version;

    private volatile @Nullable JsonResponse watch;
    private List<Instance> instances = List.of();
    private int held;
    private long askedNanos;

    KubernetesSource(
            SourceConfig.OfKubernetes config, SourceConfig.Server server, Duration watchTime, RegistryClients clients) {
        this.config = config;
        this.server = server;
        this.watchSeconds = Math.max(1, watchTime.toSeconds());
        this.clients = clients;
    }

    @Override
    public List<Instance> next() throws IOException, InterruptedException {
        try {
            if (version == null || !awaitEvent(version)) {
                list();
            }
            return instances;
        } catch (IOException | RuntimeException e) {
            reset();
            throw e;
        }
    }

    @Override
    public long pauseNanos() {
        return watch == null ? askedNanos + SPACING_NANOS - NanoClock.now() : 0;
    }

    private JsonResponse request(String query, Duration timeout) throws IOException, InterruptedException {
        askedNanos = NanoClock.now();
        String target = "/apis/discovery.k8s.io/v1/namespaces/" + config.namespace() + "/endpointslices?labelSelector="
                + RegistryClients.encode("kubernetes.io/service-name=" + config.service());
        return clients.get(server, target + query, "Authorization: Bearer ", timeout);
    }

    private void list() throws IOException, InterruptedException {
        reset();
        try (JsonResponse response = request("", LIST_TIMEOUT)) {
            String listed = response.readList(this::put).path("resourceVersion").asText("");
            JsonResponse.require(!listed.isEmpty());
            instances = EndpointSlice.merge(slices.values(), config.families());
            version = listed;
        }
    }

    /**
     * Returns false if the server no longer has the changes since {@code since}. A watch that ends in time confirms the
     * set.
     */
    private boolean awaitEvent(String since) throws IOException, InterruptedException {
        try {
            if (watch == null) {
                watch = request(
                        "&watch=true&allowWatchBookmarks=true&timeoutSeconds=" + watchSeconds + "&resourceVersion="
                                + RegistryClients.encode(since),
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
        switch (type) {
            case "ADDED", "MODIFIED" -> put(object);
            case "DELETED" -> held -= weightOf(slices.remove(name(object)));
            case "BOOKMARK" -> {}
            case "ERROR" ->
                throw new RegistryClients.StatusException(
                        object.path("code").asInt(), object.path("message").asText());
            default -> JsonResponse.require(false);
        }
        version = object.at("/metadata/resourceVersion").asText(version);
        if (!type.equals("BOOKMARK")) {
            instances = EndpointSlice.merge(slices.values(), config.families());
        }
    }

    private void put(JsonNode object) throws IOException {
        EndpointSlice slice = EndpointSlice.of(object, config.port());
        held += weightOf(slice) - weightOf(slices.put(name(object), slice));
        // Two families of the largest set, and their slices.
        EndpointSource.requireWithinLimit(held / 3);
    }

    /** What a slice counts against the limit on memory. */
    private static int weightOf(@Nullable EndpointSlice slice) {
        return slice == null ? 0 : 1 + slice.instances().size();
    }

    private static String name(JsonNode object) throws IOException {
        String name = object.at("/metadata/name").asText("");
        JsonResponse.require(!name.isEmpty() && name.length() <= 253);
        return name;
    }

    @Override
    public void close() {
        JsonResponse open = watch;
        if (open != null) {
            open.close();
        }
    }

    /** Forgets the slices, so that the next call lists them. */
    private void reset() {
        close();
        watch = null;
        version = null;
        slices.clear();
        held = 0;
    }
}
