package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.ClosedHosts;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Ingresses that did not fit into the configuration. Their guards are missing, so their siblings must not serve their paths. */
@NullMarked
public final class DroppedIngresses {

    private final Set<String> incompleteNamespaces;
    private final Map<String, Set<String>> hostsByNamespace = new HashMap<>();

    /** The highest rank of a dropped route, by its host. Lower ones of any namespace could get its requests. */
    private final Map<String, Long> ranks = new HashMap<>();

    public DroppedIngresses(Inputs inputs) {
        incompleteNamespaces = inputs.shortage().incompleteNamespaces();
        if (!inputs.settings().ingress().listeners().isEmpty()) {
            for (Ingress ingress : inputs.get(new ServedIngresses.Find()).all()) {
                if (!ingress.uncoveredHosts.isEmpty()) {
                    close(ingress.namespace(), ingress.uncoveredHosts);
                }
            }
        }
    }

    public void add(Contribution dropped) {
        if (dropped.object().key().kind() == ObjectKind.INGRESS) {
            for (Contribution.RankedRoute each : dropped.routes()) {
                close(dropped.object().key().namespace(), overlapping(hostOf(each)));
                ranks.merge(hostOf(each), each.rank(), Math::max);
            }
        }
    }

    private void close(String namespace, Collection<String> hosts) {
        hostsByNamespace.computeIfAbsent(namespace, unused -> new HashSet<>()).addAll(hosts);
    }

    private boolean isClosed(String namespace, Contribution.RankedRoute route) {
        return incompleteNamespaces.contains(namespace)
                || hostsByNamespace.getOrDefault(namespace, Set.of()).contains(hostOf(route))
                || route.rank() <= ranks.getOrDefault(hostOf(route), -1L);
    }

    /** The hosts of the rules that can get requests for this one. */
    static List<String> overlapping(String host) {
        return List.of(host, "*" + host.substring(Math.max(0, host.indexOf('.'))), "");
    }

    private static String hostOf(Contribution.RankedRoute ranked) {
        return Objects.requireNonNullElse(ranked.route().host(), "");
    }

    /** Returns the contribution with a refusal in place of each route that could get their requests. */
    public Contribution closeGaps(Contribution served) {
        String namespace = served.object().key().namespace();
        if ((hostsByNamespace.isEmpty() && incompleteNamespaces.isEmpty())
                || served.object().key().kind() != ObjectKind.INGRESS
                || served.routes().stream().noneMatch(each -> isClosed(namespace, each))) {
            return served;
        }
        List<Contribution.RankedRoute> routes = served.routes().stream()
                .map(each -> isClosed(namespace, each) ? each.with(ClosedHosts.refusalFor(each.route())) : each)
                .toList();
        return new Contribution(
                served.object(),
                routes,
                served.certificates(),
                served.pools(),
                served.status(),
                List.of("its paths respond 503 where they could get the requests of an Ingress that exceeds a limit"),
                served.passthroughs());
    }
}
