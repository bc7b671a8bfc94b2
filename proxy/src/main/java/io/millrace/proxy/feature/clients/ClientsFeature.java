package io.millrace.proxy.feature.clients;

import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Route;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Finds the clients that send the most. It has no configuration. */
@NullMarked
public final class ClientsFeature implements Feature {

    static final String PATH = "/clients";

    @Override
    public FeaturePart start(NodeContext node) {
        return new ClientSurveys(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return List.of(Route.get(
                        PATH,
                        "Count the traffic of each client for a while, and list the heaviest",
                        TopClients.class,
                        call -> node.part(ClientSurveys.class).start(call))
                .asking(Map.of(
                        "for", "How long to count, 1s..1m; 10s if missing",
                        "by", "requests, errors, bytes or connections; requests if missing",
                        "limit", "Maximum number of clients, 0..100; 20 if missing",
                        "scope", "node counts only here; cluster if missing"))
                .thatIsNeverShared());
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new ClientsCommand());
    }
}
