package io.millrace.proxy.feature.bans;

import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Route;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Bans of client addresses. It has no configuration. */
@NullMarked
public final class BansFeature implements Feature {

    @Override
    public FeaturePart start(NodeContext node) {
        return new Bans(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return new BanRoutes(node).routes();
    }

    @Override
    public StatusMember<?> statusMember() {
        return new BanStatusMember();
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new BanCommands.BanCommand(), new BanCommands.UnbanCommand(), new BanCommands.ListCommand());
    }
}
