package io.millrace.proxy.feature.overload;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The status of overload control, and its state across reloads and upgrades. */
@NullMarked
public final class OverloadFeature implements Feature {

    @Override
    public List<String> summary(Config config) {
        long pools = config.pools().stream()
                .filter(pool -> pool.connections().overload() != null)
                .count();
        return pools == 0 ? List.of() : List.of("pools with overload control " + pools);
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new OverloadPart(node);
    }

    @Override
    public StatusMember<?> statusMember() {
        return new OverloadStatusMember();
    }
}
