package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The hosts that routes and HTTPS listeners claim on the Ingress listeners, whether or not they can be served. */
@NullMarked
public final class GatewayHosts {
    private static final int BATCH_SIZE = 128;

    /** Routes are read in batches, so that a new or edited one repeats the work of only its batch. */
    private record OfRoutes(List<ApiObject> routes, Inputs.Query<? extends Predicate<String>> filter)
            implements Inputs.Query<List<HostClaim.Use>> {
        @Override
        public List<HostClaim.Use> compute(Inputs inputs) {
            Predicate<String> isWanted = inputs.get(filter);
            return routes.stream()
                    .flatMap(route -> inputs.get(new RouteTranslator.SharedHosts(route)).stream())
                    .filter(use -> isWanted.test(use.claim().host()))
                    .toList();
        }
    }

    private GatewayHosts() {}

    public static List<HostClaim.Use> uses(Inputs inputs, Inputs.Query<? extends Predicate<String>> filter) {
        List<HostClaim.Use> uses = new ArrayList<>();
        boolean isShared = false;
        for (Gateways.Placed gateway :
                inputs.get(new Gateways.FindAll()).byKey().values()) {
            for (AttachmentPoint point : gateway.listeners().keySet()) {
                for (ListenerConfig listener : inputs.ingressListeners()) {
                    if (listener.name().equals(point.shared())) {
                        isShared = true;
                        if (listener.tls() != null && inputs.get(filter).test(claimed(point.hostname()))) {
                            uses.add(use(
                                    HostClaim.Kind.CERTIFICATE, point.hostname(), gateway.object(), listener.name()));
                        }
                    }
                }
            }
        }
        if (isShared) {
            for (ObjectKind kind : List.of(ObjectKind.HTTP_ROUTE, ObjectKind.GRPC_ROUTE)) {
                List<ApiObject> routes = inputs.all(kind);
                for (int from = 0; from < routes.size(); from += BATCH_SIZE) {
                    uses.addAll(inputs.get(new OfRoutes(
                            List.copyOf(routes.subList(from, Math.min(routes.size(), from + BATCH_SIZE))), filter)));
                }
            }
        }
        return uses;
    }

    static HostClaim.Use use(HostClaim.Kind kind, String hostname, ApiObject object, String listener) {
        return new HostClaim.Use(
                new HostClaim(kind, claimed(hostname), object.key().namespace()), object, listener, false, false);
    }

    /** A host name as a {@link HostClaim} has it. */
    static String claimed(String hostname) {
        return hostname.equals(AttachmentPoint.ANY_HOST) ? "" : hostname;
    }
}
