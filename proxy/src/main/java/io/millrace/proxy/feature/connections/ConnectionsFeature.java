package io.millrace.proxy.feature.connections;

import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Route;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Lists and ends client connections. It has no configuration. */
@NullMarked
public final class ConnectionsFeature implements Feature {

    static final String LIST = "/connections";
    static final String DISCONNECT = "/connections/disconnect";

    @Override
    public FeaturePart start(NodeContext node) {
        return new Disconnects(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return List.of(
                Route.get(
                                LIST,
                                "List client connections and UDP flows, by age or by bytes transferred",
                                Connections.class,
                                call -> Answer.json(Connections.list(node, call)))
                        .asking(Map.of(
                                "by", "age or bytes",
                                "limit", "Maximum number of connections; 0..1000",
                                "client", Selection.CLIENT,
                                "endpoint", Selection.ENDPOINT,
                                "listener", "Only this listener"))
                        .thatWaits(),
                Route.post(
                                DISCONNECT,
                                "End the connections of a client or an endpoint, or one connection",
                                Disconnects.Disconnect.class,
                                Disconnects.Disconnected.class,
                                call -> Answer.json(node.part(Disconnects.class).disconnect(call)))
                        .thatWaits());
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new ConnectionCommands.Show(), new ConnectionCommands.End());
    }
}
