package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.spec.PoolSpec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints of one pool in the state directory and in an upgrade. The components' names are part of both formats.
 *
 * @param identity the {@link SourceConfig#identity}; null from release 0.3.0
 */
@NullMarked
record StoredSet(
        int version, String pool, String source, @Nullable String identity, List<StoredEndpoint> endpoints) {
    static final int VERSION = 1;
    private static final ScalarType<String> ZONE = Scalars.name("a zone");

    record StoredEndpoint(
            String address, @Nullable String hostName, int weight, String zone, int tier, Instance.State state) {}

    static StoredSet of(DiscoveredSet set) {
        return new StoredSet(
                VERSION,
                set.pool(),
                set.source(),
                set.identity(),
                set.endpoints().stream()
                        .map(each -> new StoredEndpoint(
                                Instance.text(each.address()),
                                each.hostName(),
                                each.weight(),
                                each.zone(),
                                each.tier(),
                                each.state()))
                        .toList());
    }

    /** @throws IOException if it was read from something damaged */
    List<Instance> instances() throws IOException {
        if (endpoints == null) {
            throw new IOException("damaged: no endpoints");
        }
        EndpointSource.requireWithinLimit(endpoints.size());
        List<Instance> all = new ArrayList<>();
        for (StoredEndpoint each : endpoints) {
            InetSocketAddress address = each == null || each.address == null ? null : Instance.address(each.address);
            if (address == null || !isValid(each) || (address.isUnresolved() && each.hostName == null)) {
                throw new IOException("damaged: endpoint " + (all.size() + 1) + " is not valid");
            }
            all.add(new Instance(address, each.hostName, each.weight, each.zone, each.tier, each.state));
        }
        return EndpointSets.next(all, all, false);
    }

    private static boolean isValid(StoredEndpoint each) {
        try {
            return each.state != null
                    && each.zone != null
                    && ZONE.parse().value(each.zone) != null
                    && each.weight >= 0
                    && each.tier >= 0
                    && each.tier <= PoolSpec.MAX_TIER
                    && (each.hostName == null || Instance.address(each.hostName, 1) != null);
        } catch (Refused invalid) {
            return false;
        }
    }
}
