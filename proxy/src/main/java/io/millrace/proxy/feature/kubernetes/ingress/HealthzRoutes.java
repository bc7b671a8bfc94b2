package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.FileRoutes;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code /healthz} that cloud load balancers request from an ingress-nginx, by its address. It goes before the catch-all of an
 * Ingress without a host, so that one application cannot take all nodes out of service. The listeners of
 * Gateways have it too, because their load balancers inherit the health check.
 *
 * @param ofGateways the path form of each HTTP listener that a Gateway has opened, by its name
 */
@NullMarked
public record HealthzRoutes(Map<String, PathForm> ofGateways) implements Inputs.Query<List<Contribution.RankedRoute>> {

    public static final String NAME = "kubernetes.healthz";

    private static final String PATH = "/healthz";
    private static final Map<String, Object> KEYS = Map.of(
            "name",
            NAME,
            "match",
            Map.of("path", "=" + PATH, "host-regex", "^(?:[0-9.]*|\\[.*|localhost)$"),
            "respond",
            Map.of("status", 200));

    @Override
    public List<Contribution.RankedRoute> compute(Inputs inputs) {
        boolean hasClass = inputs.object(new ObjectKey(
                        ObjectKind.INGRESS_CLASS, "", inputs.settings().className()))
                != null;
        Map<String, PathForm> forms = new HashMap<>(ofGateways);
        inputs.ingressListeners().stream()
                .filter(listener -> hasClass && !FileRoutes.hasFallback(listener))
                .forEach(listener -> forms.put(
                        listener.name(),
                        Objects.requireNonNull(
                                inputs.settings().ingress().listeners().get(listener.name()))));
        return forms.entrySet().stream()
                .map(each -> route(inputs, each.getKey(), each.getValue()))
                .toList();
    }

    private static Contribution.RankedRoute route(Inputs inputs, String listener, PathForm form) {
        Tier tier = Tier.ofIngress("", 0);
        return new Contribution.RankedRoute(
                listener, inputs.get(new Route(form)), tier, tier.rank(HostConflicts.rankBelow(PATH)), "");
    }

    /** All listeners with one path form share it. */
    private record Route(PathForm form) implements Inputs.Query<RouteConfig> {
        @Override
        public RouteConfig compute(Inputs inputs) {
            try {
                return Fragments.route(KEYS, form);
            } catch (Fragments.InvalidException bug) {
                throw new IllegalStateException(bug);
            }
        }
    }
}
