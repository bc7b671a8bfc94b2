package io.millrace.proxy.feature.ha;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Virtual addresses that Keepalived or BIRD moves between nodes. */
@NullMarked
public final class HaFeature implements Feature {

    @Override
    public List<Key<?>> keys(Place place) {
        return place == Place.TOP_LEVEL ? List.of(HaSpec.HA) : List.of();
    }

    /** So that the import of a lone keepalived.conf can be checked, and serves {@code millrace ha}. */
    @Override
    public Key<?> standaloneKey() {
        return HaSpec.HA;
    }

    @Override
    public void check(Values root, Reading reading) {
        HaSpec.check(root, reading);
    }

    @Override
    public HaConfig build(Values root, Reading reading) {
        return HaSpec.build(root.of(HaSpec.HA));
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new AddressHandover(node);
    }

    @Override
    public List<Object> commands() {
        return List.of(new HaCommand());
    }
}
