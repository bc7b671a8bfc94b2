package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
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

    private final Map<String, Set<String>> hostsByNamespace = new HashMap<>();

    public void add(Contribution dropped) {
        if (dropped.object().key().kind() == ObjectKind.INGRESS) {
            dropped.routes()
                    .forEach(each -> hostsByNamespace
                            .computeIfAbsent(dropped.object().key().namespace(), unused -> new HashSet<>())
                            .addAll(overlapping(hostOf(each))));
        }
    }

    /** The hosts of the rules that can get requests for this one. */
    private static List<String> overlapping(String host) {
        return List.of(host, "*" + host.substring(Math.max(0, host.indexOf('.'))), "");
    }

    private static String hostOf(Contribution.RankedRoute ranked) {
        return Objects.requireNonNullElse(ranked.route().host(), "");
    }

    /** Returns the contribution with a refusal in place of each route that could get their requests. */
    public Contribution closeGaps(Contribution served) {
        Set<String> hosts = hostsByNamespace.get(served.object().key().namespace());
        if (hosts == null
                || served.object().key().kind() != ObjectKind.INGRESS
                || served.routes().stream().noneMatch(each -> hosts.contains(hostOf(each)))) {
            return served;
        }
        RouteConfig refusal;
        try {
            refusal = Fragments.route(IngressTranslator.REFUSAL, PathForm.NORMALIZED);
        } catch (InvalidException bug) {
            throw new IllegalStateException(bug);
        }
        List<Contribution.RankedRoute> routes = served.routes().stream()
                .map(each -> hosts.contains(hostOf(each))
                        ? new Contribution.RankedRoute(
                                each.listener(),
                                new RouteConfig(
                                        each.route().match(), each.route().name(), refusal.pool(), refusal.policies()),
                                each.rank())
                        : each)
                .toList();
        return new Contribution(
                served.object(),
                routes,
                served.certificates(),
                served.pools(),
                served.status(),
                List.of("its paths respond 503 on the hosts of an Ingress of its namespace that is not served"));
    }
}
