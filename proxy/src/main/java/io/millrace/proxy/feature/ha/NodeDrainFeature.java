package io.millrace.proxy.feature.ha;

import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.client.Drainable;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The drain of a whole node, and the holders of the virtual addresses that it moves. */
@NullMarked
public final class NodeDrainFeature implements Feature {

    @Override
    public FeaturePart start(NodeContext node) {
        return new NodeHa(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return List.of(new NodeRoutes(node).route());
    }

    @Override
    public StatusMember<?> statusMember() {
        return new HaStatus();
    }

    @Override
    public List<Drainable> drainables() {
        return List.of(new NodeTarget());
    }
}
