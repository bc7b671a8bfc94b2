package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/** Follows a service with blocking queries to Consul's health API. */
@NullMarked
final class ConsulSource implements EndpointSource {
    private static final Logger LOG = LoggerFactory.getLogger(ConsulSource.class);

    /** Each change brings the whole service again, and an index that never blocks must not cause a busy loop. */
    private static final long SPACING_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final SourceConfig.OfConsul config;
    private final Duration wait;
    private final RegistryClients clients;

    /** 0 for a query that returns at once. */
    private long index;

    private long askedNanos;
    private int skipped;

    ConsulSource(SourceConfig.OfConsul config, Duration wait, RegistryClients clients) {
        this.config = config;
        this.wait = wait;
        this.clients = clients;
    }

    @Override
    public List<Instance> next() throws IOException, InterruptedException {
        askedNanos = NanoClock.now();
        long asked = index;
        // After a failure, the server may be another one with other indexes.
        index = 0;
        List<@Nullable Instance> all = new ArrayList<>();
        try (JsonResponse response =
                clients.get(config.server(), target(asked), "X-Consul-Token:", RegistryClients.timeoutFor(wait))) {
            response.readArray(entry -> {
                all.add(instance(entry));
                EndpointSource.requireWithinLimit(all.size());
            });
            if (all.isEmpty()
                    && response.header("X-Consul-Results-Filtered-By-ACLs").equals("true")) {
                throw new IOException("ACLs hide all instances (expected: a token with service:read and node:read)");
            }
            index = nextIndex(asked, response.header("X-Consul-Index"));
        }
        List<Instance> usable = all.stream().filter(Objects::nonNull).toList();
        if (all.size() - usable.size() > skipped) {
            LOG.warn(
                    "discovery: {}: {} instances have no usable address and port",
                    config.describe(),
                    all.size() - usable.size());
        }
        skipped = all.size() - usable.size();
        return usable;
    }

    @Override
    public boolean restarted() {
        return index == 0;
    }

    @Override
    public long pauseNanos() {
        return askedNanos + SPACING_NANOS - NanoClock.now();
    }

    /** An index that goes backwards starts over, and 0 would never block. */
    static long nextIndex(long asked, String header) {
        long got = header.matches("[0-9]{1,18}") ? Long.parseLong(header) : 0;
        return Math.max(1, got) < asked ? 0 : Math.max(1, got);
    }

    private String target(long asked) {
        return "/v1/health/service/" + RegistryClients.encode(config.service())
                + "?wait=" + wait.toMillis() + "ms"
                + (asked == 0 ? "" : "&index=" + asked)
                + (config.tag() == null ? "" : "&tag=" + RegistryClients.encode(config.tag()))
                + (config.datacenter() == null ? "" : "&dc=" + RegistryClients.encode(config.datacenter()));
    }

    /** Null for one without a usable address, so that one bad registration does not hold up the others. */
    private @Nullable Instance instance(JsonNode entry) throws IOException {
        JsonNode service = entry.path("Service");
        JsonNode node = entry.path("Node");
        JsonResponse.require(service.isObject());
        InetSocketAddress address = Instance.address(
                firstText(service.path("Address"), node.path("Address")),
                Objects.requireNonNullElse(config.port(), service.path("Port").asInt(0)));
        boolean maintenance = false;
        boolean critical = false;
        boolean warning = false;
        for (JsonNode check : entry.path("Checks")) {
            String status = check.path("Status").asString("");
            boolean isMaintenance =
                    check.path("CheckID").asString("").matches("_node_maintenance|_service_maintenance:.*");
            maintenance |= isMaintenance;
            critical |= !isMaintenance && status.equals("critical");
            warning |= status.equals("warning");
        }
        int weight = Math.max(
                0, service.path("Weights").path(warning ? "Warning" : "Passing").asInt(1));
        String zone = firstText(
                service.path("Meta").path(config.zoneKey()),
                node.path("Meta").path(config.zoneKey()),
                service.at("/Locality/Zone"),
                node.at("/Locality/Zone"));
        Instance.State state =
                maintenance ? Instance.State.DRAINING : critical ? Instance.State.FAILING : Instance.State.READY;
        return address == null ? null : Instance.of(address, weight, zone, state);
    }

    private static String firstText(JsonNode... values) {
        return Stream.of(values)
                .map(value -> value.asString(""))
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }
}
