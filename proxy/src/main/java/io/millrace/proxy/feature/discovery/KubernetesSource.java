package io.millrace.proxy.feature.discovery;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Lists the EndpointSlices of a Service, and then watches them. Every list replaces all that was known. */
@NullMarked
final class KubernetesSource implements EndpointSource, KubernetesWatch.Sink {

    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(15);

    private final SourceConfig.OfKubernetes config;
    private final KubernetesWatch watch;
    private final Map<String, EndpointSlice> slices = new HashMap<>();

    /** Null after the slices have changed. */
    private @Nullable List<Instance> instances;

    private int held;

    KubernetesSource(
            SourceConfig.OfKubernetes config, RegistryServer server, Duration watchTime, RegistryClients clients) {
        this.config = config;
        String target = "/apis/discovery.k8s.io/v1/namespaces/" + config.namespace() + "/endpointslices?labelSelector="
                + RegistryClients.encode("kubernetes.io/service-name=" + config.service());
        this.watch = new KubernetesWatch(clients, server, target, LIST_TIMEOUT, watchTime, this);
    }

    @Override
    public List<Instance> next() throws IOException, InterruptedException {
        try {
            watch.next();
            if (instances == null) {
                instances = EndpointSlice.merge(slices.values(), config.families());
            }
            return instances;
        } catch (IOException e) {
            // The slices of one Service are few, so a list is quicker than catching up.
            watch.reset();
            throw e;
        }
    }

    @Override
    public long pauseNanos() {
        return watch.pauseNanos();
    }

    @Override
    public void beginList() {
        slices.clear();
        held = 0;
        instances = null;
    }

    @Override
    public void remove(JsonNode object) throws IOException {
        held -= weightOf(slices.remove(name(object)));
        instances = null;
    }

    @Override
    public void put(JsonNode object) throws IOException {
        instances = null;
        EndpointSlice slice = EndpointSlice.of(object, config.port());
        EndpointSlice earlier = slices.get(name(object));
        slices.put(name(object), earlier == null ? slice : slice.after(earlier));
        held += weightOf(slice) - weightOf(earlier);
        // Two families of the largest set, and their slices.
        EndpointSource.requireWithinLimit(held / 3);
    }

    /** What a slice counts against the limit on memory. */
    private static int weightOf(@Nullable EndpointSlice slice) {
        return slice == null ? 0 : 1 + slice.instances().size();
    }

    private static String name(JsonNode object) throws IOException {
        String name = object.at("/metadata/name").asString("");
        JsonResponse.require(!name.isEmpty() && name.length() <= 253);
        return name;
    }

    @Override
    public void close() {
        watch.close();
    }
}
