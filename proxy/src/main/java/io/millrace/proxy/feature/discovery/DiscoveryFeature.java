package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Endpoints that a pool finds in a file, in DNS, in Consul, in Kubernetes or through a plug-in. */
@NullMarked
public final class DiscoveryFeature implements Feature {
    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.POOL ? List.of(DiscoverySpec.DISCOVERY) : List.of();
    }

    @Override
    public Key<?> discoveryKey() {
        return DiscoverySpec.DISCOVERY;
    }

    @Override
    public void check(Values root, Reading reading) {
        DiscoverySpec.check(root, reading);
    }

    @Override
    public @Nullable Record build(Values root, Reading reading) {
        return DiscoverySpec.build(root);
    }

    @Override
    public List<String> summary(Config config) {
        DiscoveryConfig discovery = config.find(DiscoveryConfig.class);
        return discovery == null
                ? List.of()
                : List.of("pools with discovery " + discovery.pools().size());
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeDiscovery(node);
    }

    @Override
    public StatusMember<?> statusMember() {
        return new DiscoveryStatusMember();
    }
}
