package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.healthcheck.tier.LastResort;
import io.millrace.healthcheck.tier.TierPolicy;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ViaConfig;
import io.millrace.proxy.config.spec.PoolSpec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** Fills a pool with the endpoints of a Kubernetes Service, without any memory of earlier ones. Pure. */
@NullMarked
public final class ServiceEndpoints {

    private ServiceEndpoints() {}

    /**
     * Pods that are shutting down get new requests only while no other is ready, as with kube-proxy. Without either kind, the pool
     * does not fail open. It keeps the unready pods, with their sessions and overrides.
     *
     * @param portName the name of the Service's port, which is empty if it has only one
     * @throws IOException if the endpoints cannot be used
     */
    public static PoolConfig addTo(
            PoolConfig pool,
            List<JsonNode> slices,
            String portName,
            NamePolicy.Families families,
            Set<String> backupZones,
            Predicate<InetSocketAddress> allowed)
            throws IOException {
        List<EndpointSlice> parsed = slices.stream()
                .map(slice -> EndpointSlice.ofNamedPort(slice, portName))
                .toList();
        List<Instance> reported = EndpointSlice.merge(parsed, families).stream()
                .filter(each -> !each.address().isUnresolved() && allowed.test(each.address()))
                .toList();
        EndpointSource.requireWithinLimit(reported.size());
        if (reported.stream().map(Instance::zone).distinct().count() > PoolSpec.MAX_ZONES) {
            throw new IOException("too many zones (expected: at most " + PoolSpec.MAX_ZONES + ")");
        }
        boolean noneReady = reported.stream().noneMatch(each -> each.state() == Instance.State.READY);
        List<Instance> set = EndpointSets.next(reported, reported, true).stream()
                .map(each -> noneReady && each.state() == Instance.State.TERMINATING
                        ? Instance.of(each.address(), 1, each.zone(), Instance.State.READY)
                        : each)
                .map(each -> each.withTier(backupZones.contains(each.zone()) ? 1 : 0))
                .toList();
        var listed = Map.of(PoolSpec.DEFAULT_ZONE, new DiscoveryConfig.ListedZone(false, AdminState.READY));
        boolean allUnready = !set.isEmpty() && set.stream().allMatch(each -> each.state() == Instance.State.FAILING);
        return new FilledPool(allUnready ? failingClosed(pool) : pool, listed, ViaConfig.NONE).with(set);
    }

    private static PoolConfig failingClosed(PoolConfig pool) {
        TierPolicy tiers = pool.tiers();
        return pool.withTiers(new TierPolicy(
                tiers.overprovisioning(),
                tiers.minAvailable(),
                tiers.holdDown(),
                tiers.rampStepPercent(),
                tiers.rampInterval(),
                tiers.manualFailback(),
                tiers.panicPercent(),
                tiers.preferLocal(),
                tiers.lastResort() == LastResort.FAIL_OPEN ? LastResort.PASSING : tiers.lastResort()));
    }
}
