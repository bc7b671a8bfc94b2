package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.FileRoutes;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * The {@code /healthz} that cloud load balancers request from an ingress-nginx, by its address. It goes before the catch-all of an
 * Ingress without a host, so that one application cannot take all nodes out of service.
 */
@NullMarked
public record HealthzRoutes() implements Inputs.Query<List<Contribution.RankedRoute>> {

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
        return inputs.ingressListeners().stream()
                .filter(listener -> hasClass && !FileRoutes.hasFallback(listener))
                .map(listener -> route(inputs, listener.name()))
                .toList();
    }

    private static Contribution.RankedRoute route(Inputs inputs, String listener) {
        PathForm form =
                Objects.requireNonNull(inputs.settings().ingress().listeners().get(listener));
        Tier tier = Tier.ofIngress("", 0);
        try {
            return new Contribution.RankedRoute(
                    listener, Fragments.route(KEYS, form), tier, tier.rank(HostConflicts.rankBelow(PATH)), "");
        } catch (Fragments.InvalidException bug) {
            throw new IllegalStateException(bug);
        }
    }
}
