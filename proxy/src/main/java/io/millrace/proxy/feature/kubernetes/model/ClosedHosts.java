package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.spec.Fragments;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The tiers whose owners cannot be served. Each ends with a refusal, so that its requests reach no later tier and no wider host.
 * Many hosts share one route, because their owners may have no memory left.
 */
@NullMarked
public final class ClosedHosts {
    /** This action protects its route, so that no other spelling of the host or path reaches a sibling. */
    public static final Map<String, Object> REFUSAL = Map.of("respond", Map.of("status", 503));

    private static final Policies REFUSING = refusing();
    private static final int MAX_HOSTS_IN_MATCH = 1000;

    /** A backend may read a host with an empty label or a delimiter, such as {@code example.com..}, as an excluded one. */
    private static final String IRREGULAR_HOST = "^\\.|\\.\\.|\\.$|[^\\w.~:\\[\\]-]";

    /** Hosts that can share a route. The dots are counted only for the wildcard of an Ingress, which covers one label. */
    private record Group(String listener, long rank, long dots) {}

    private record Refusal(Group group, List<String> hosts, int number) implements Inputs.Query<RouteConfig> {
        @Override
        public RouteConfig compute(Inputs inputs) {
            Map<String, Object> keys = new HashMap<>(REFUSAL);
            keys.put("name", "kubernetes.closed_" + number);
            keys.put(
                    "match",
                    group.dots() == 0
                            ? Map.of("host", hosts)
                            : Map.of("host", hosts, "host-regex", "^[^.]+(?:\\.[^.]+){" + group.dots() + "}\\.?$"));
            try {
                return Fragments.route(
                        keys,
                        Objects.requireNonNull(
                                inputs.settings().ingress().listeners().get(group.listener())));
            } catch (Fragments.InvalidException bug) {
                throw new IllegalStateException(bug);
            }
        }
    }

    private record IsValid(String host) implements Inputs.Query<Boolean> {
        @Override
        public Boolean compute(Inputs inputs) {
            try {
                Fragments.route(
                        Map.of("match", Map.of("host", host), "respond", Map.of("status", 503)), PathForm.NORMALIZED);
                return true;
            } catch (Fragments.InvalidException e) {
                return false;
            }
        }
    }

    private final Inputs inputs;
    private final Map<Group, NavigableMap<String, Tier>> groups = new LinkedHashMap<>();

    public ClosedHosts(Inputs inputs) {
        this.inputs = inputs;
    }

    /** Does nothing on a Gateway's own listener, where a route that is not accepted must have no effect. */
    public void add(String listener, Tier tier) {
        String host = tier.host().isEmpty() ? "*" : tier.host();
        // No request has an invalid host, and it must not spoil the route of the others.
        if (inputs.settings().ingress().listeners().containsKey(listener) && inputs.get(new IsValid(host))) {
            long dots = tier.holder() == Tier.Holder.INGRESS && host.startsWith("*")
                    ? host.chars().filter(each -> each == '.').count()
                    : 0;
            groups.computeIfAbsent(new Group(listener, tier.floor(), dots), unused -> new TreeMap<>())
                    .put(host, tier);
        }
    }

    public List<Contribution.RankedRoute> routes() {
        List<Contribution.RankedRoute> routes = new ArrayList<>();
        groups.forEach((group, tiers) -> {
            for (List<String> hosts : batches(List.copyOf(tiers.keySet()))) {
                routes.add(Contribution.RankedRoute.last(
                        group.listener(),
                        inputs.get(new Refusal(group, hosts, routes.size())),
                        tiers.firstEntry().getValue()));
            }
        });
        return routes;
    }

    /** One that responds 503 to the requests of this route. */
    public static RouteConfig refusalFor(RouteConfig route) {
        return new RouteConfig(route.match(), route.name(), null, REFUSING);
    }

    private static Policies refusing() {
        try {
            return Fragments.route(REFUSAL, PathForm.NORMALIZED).policies();
        } catch (Fragments.InvalidException bug) {
            throw new IllegalStateException(bug);
        }
    }

    /** The {@code not} of a match that skips these hosts. */
    public static List<Map<String, Object>> exclusions(List<String> hosts) {
        List<Map<String, Object>> matches = new ArrayList<>();
        batches(hosts).forEach(batch -> matches.add(Map.of("host", batch)));
        if (!hosts.isEmpty()) {
            matches.add(Map.of("host-regex", IRREGULAR_HOST));
        }
        return matches;
    }

    private static List<List<String>> batches(List<String> hosts) {
        return IntStream.iterate(0, from -> from < hosts.size(), from -> from + MAX_HOSTS_IN_MATCH)
                .mapToObj(from -> List.copyOf(hosts.subList(from, Math.min(hosts.size(), from + MAX_HOSTS_IN_MATCH))))
                .toList();
    }
}
