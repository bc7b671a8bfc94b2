package io.millrace.proxy.feature.forwarding;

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

/** Forwards tcp and udp listeners with nftables, and copies their flows between the nodes of a cluster. */
@NullMarked
public final class ForwardingFeature implements Feature {
    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.LISTENER ? List.of(ForwardingSpec.KEY) : List.of();
    }

    @Override
    public @Nullable Record build(Values root, Reading reading) {
        return ForwardingSpec.build(root);
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new ForwardingPart(node);
    }

    @Override
    public StatusMember<?> statusMember() {
        return new ForwardingStatusMember();
    }
}
