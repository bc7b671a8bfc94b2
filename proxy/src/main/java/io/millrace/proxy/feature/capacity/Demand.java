package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.config.value.Workload;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The load that predictions distribute.
 *
 * @param pools the peak of each pool, over all nodes of a cluster
 * @param nodeZones by pool, the part of its traffic that enters at the nodes of each zone, where "" is no zone. It matters
 *     only with {@code prefer-local}. A missing pool gets all its traffic at this node
 * @param addressPools the peak of each address pool while nothing has failed over, declared or reported
 * @param reported the load that the balancers of each address pool report now
 */
@NullMarked
public record Demand(
        Map<String, Workload> pools,
        Map<String, Map<String, Double>> nodeZones,
        Map<String, Workload> addressPools,
        Map<String, Workload> reported) {}
