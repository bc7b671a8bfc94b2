package io.millrace.proxy.feature.drill;

import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.feature.capacity.DrillTarget;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a drill fails, for how long, and what it expects. {@link DrillPlanReader} reads it.
 *
 * @param fail at least one target
 * @param abort null for no limit on the error rate
 */
@NullMarked
public record DrillPlan(
        String name,
        List<DrillTarget> fail,
        Depth depth,
        Duration duration,
        @Nullable Abort abort,
        Expect expect) {

    public DrillPlan {
        fail = List.copyOf(fail);
    }

    /** How the targets fail. */
    public enum Depth {
        /** They are unavailable at once. */
        STATE,
        /** Their health checks fail. */
        PROBE
    }

    /** The drill ends when more than {@code errorRate} (0..1) of the requests within {@code window} fail. */
    public record Abort(double errorRate, Duration window) {}

    /** The expectations that the report judges. Each is null if the plan does not state it. */
    public record Expect(
            @Nullable Duration detectedWithin,
            @Nullable Duration trafficMovedWithin,
            @Nullable Duration trafficReturnedWithin,
            @Nullable Integer failedRequests) {}

    /** Whether the plan fails this endpoint. */
    public boolean fails(String pool, String zone, EndpointConfig endpoint) {
        return fail.stream().anyMatch(target -> target.covers(pool, zone, endpoint));
    }

    /** Whether the plan fails this endpoint, or all links of its zone. */
    public boolean fails(String pool, ZoneConfig zone, EndpointConfig endpoint) {
        return fails(pool, zone.name(), endpoint)
                || (!zone.via().isEmpty() && links().containsAll(zone.via().all()));
    }

    /** The names of the DNS address pools that the plan fails. */
    public List<String> addressPools() {
        return targets(DrillTarget.AddressPool.class).stream()
                .map(DrillTarget.AddressPool::name)
                .toList();
    }

    /** The names of the links that the plan fails. */
    public List<String> links() {
        return targets(DrillTarget.Link.class).stream()
                .map(DrillTarget.Link::name)
                .toList();
    }

    /** The names of the cluster nodes that the plan fails. */
    public List<String> nodes() {
        return targets(DrillTarget.Node.class).stream()
                .map(DrillTarget.Node::name)
                .toList();
    }

    private <T extends DrillTarget> List<T> targets(Class<T> kind) {
        return fail.stream().filter(kind::isInstance).map(kind::cast).toList();
    }
}
