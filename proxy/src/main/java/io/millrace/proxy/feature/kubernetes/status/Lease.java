package io.millrace.proxy.feature.kubernetes.status;

import io.millrace.proxy.feature.discovery.RegistryClients;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Elects the node that writes status. A Lease has expired when this node has seen no renewal for its duration, so the
 * clocks of the nodes need not agree. Threading: one thread; any may call {@link #isHeld} and {@link #problem}.
 */
@NullMarked
final class Lease {

    static final long RENEW_SECONDS = 2;

    private static final int DURATION_SECONDS = 15;

    /** The holder stops writing well before another node may begin. */
    private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final DateTimeFormatter MICRO_TIME =
            new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);

    private final ApiCalls api;
    private final String collection;
    private final String name;
    private final String identity;
    private final LongSupplier clock;
    private JsonNode seen = MissingNode.getInstance();
    private long seenNanos;
    private volatile long heldUntilNanos;
    private volatile @Nullable String problem;

    Lease(ApiCalls api, String namespace, String name, String identity, LongSupplier clock) {
        this.api = api;
        this.collection = "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases";
        this.name = name;
        this.identity = identity;
        this.clock = clock;
        this.heldUntilNanos = clock.getAsLong();
    }

    boolean isHeld() {
        return heldUntilNanos - clock.getAsLong() > 0;
    }

    @Nullable
    String problem() {
        return problem;
    }

    /** Takes or renews the Lease, unless another node holds it. */
    void renew() {
        update(true);
    }

    /** Lets another node take over at once. */
    void release() {
        if (isHeld()) {
            heldUntilNanos = clock.getAsLong();
            update(false);
        }
    }

    private void update(boolean wanted) {
        long beganNanos = clock.getAsLong();
        try {
            JsonNode lease = read();
            JsonNode spec = lease.path("spec");
            if (!spec.equals(seen)) {
                seen = spec.deepCopy();
                seenNanos = clock.getAsLong();
            }
            String holder = spec.path("holderIdentity").asString("");
            boolean expired = beganNanos - seenNanos
                    > TimeUnit.SECONDS.toNanos(spec.path("leaseDurationSeconds").asInt(DURATION_SECONDS));
            boolean available = holder.isEmpty() || holder.equals(identity) || expired;
            if (available) {
                write(lease, wanted ? identity : "");
            }
            heldUntilNanos = beganNanos + (available && wanted ? VALID_NANOS : 0);
            problem = null;
        } catch (IOException | RuntimeException e) {
            boolean lostRace =
                    e instanceof RegistryClients.StatusException refused && refused.status() == ApiCalls.CONFLICT;
            problem = lostRace ? null : "cannot update the Lease " + name + ": " + e.getMessage();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private JsonNode read() throws IOException, InterruptedException {
        try {
            return api.call("GET", collection + "/" + name, null);
        } catch (RegistryClients.StatusException e) {
            if (e.status() != ApiCalls.NOT_FOUND) {
                throw e;
            }
            return ApiCalls.json(Map.of("metadata", Map.of("name", name)));
        }
    }

    private void write(JsonNode lease, String holder) throws IOException, InterruptedException {
        String now = MICRO_TIME.format(WallClock.source().instant());
        ObjectNode spec = lease.withObject("/spec");
        if (!spec.path("holderIdentity").asString("").equals(holder)) {
            spec.put("acquireTime", now);
        }
        spec.put("holderIdentity", holder).put("renewTime", now).put("leaseDurationSeconds", DURATION_SECONDS);
        boolean exists = lease.path("metadata").has("resourceVersion");
        api.call(exists ? "PUT" : "POST", exists ? collection + "/" + name : collection, lease);
    }
}
