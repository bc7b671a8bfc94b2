package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.feature.kubernetes.ingress.HealthzRoutes;
import io.millrace.proxy.feature.kubernetes.ingress.NamespaceHosts;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.FileRoutes;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import io.millrace.proxy.traffic.policy.ConnectionAction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides which hosts are passed through. It reads the finished routes, so it sees every guard, whatever has asked for it. A host
 * that is not passed through keeps its HTTP routes. A client can send any Host header inside its connection, so the guards on
 * all hosts of its namespace count: any Service there may reach the same pods. Comparing endpoints would not do, because a new
 * pod appears in one Service before another, and a request in between would pass the guard.
 */
@NullMarked
final class PassthroughHosts {

    private final Inputs inputs;
    private final HostOwners owners;

    /** By listener. */
    private final Map<String, List<RouteConfig>> relays = new HashMap<>();

    private Map<String, Set<String>> hostsByNamespace = Map.of();
    /** The namespaces with a Service that an HTTP or gRPC route uses. */
    private final Set<String> behindGateways = new HashSet<>();
    /** By listener, namespace and source ranges, since one namespace can have thousands of hosts. */
    private final Map<List<Object>, Optional<String>> namespaceObstacles = new HashMap<>();

    PassthroughHosts(Inputs inputs, HostOwners owners) {
        this.inputs = inputs;
        this.owners = owners;
    }

    /** Adds a warning to the report of each Ingress that is turned down, and returns further HTTP routes. */
    List<Contribution.RankedRoute> decide(
            List<Contribution> reports, Map<String, List<Contribution.RankedRoute>> routes) {
        Set<String> namespaces = reports.stream()
                .filter(report -> !report.passthroughs().isEmpty())
                .map(report -> report.object().key().namespace())
                .collect(Collectors.toSet());
        if (namespaces.isEmpty()) {
            return List.of();
        }
        reports.stream()
                .filter(report -> report.object().key().kind().isRoute())
                .flatMap(report -> report.pools().stream())
                .filter(pool -> !pool.layer4())
                .forEach(pool -> behindGateways.add(pool.service().namespace()));
        hostsByNamespace = inputs.get(new NamespaceHosts(namespaces));
        Set<String> hosts = new HashSet<>();
        hostsByNamespace.values().forEach(hosts::addAll);
        List<Contribution.RankedRoute> added = new ArrayList<>();
        for (ListenerConfig listener : inputs.ingressListeners()) {
            if (listener.tls() != null) {
                var byHost = byHost(hosts, routes.getOrDefault(listener.name(), List.of()));
                reports.replaceAll(report -> report.passthroughs().isEmpty()
                        ? report
                        : report.withWarnings(decide(report, listener, byHost, added)));
            }
        }
        return List.copyOf(added);
    }

    private List<String> decide(
            Contribution report,
            ListenerConfig listener,
            Map<String, List<Contribution.RankedRoute>> byHost,
            List<Contribution.RankedRoute> added) {
        List<String> warnings = new ArrayList<>();
        for (Contribution.Passthrough each : report.passthroughs()) {
            if (each.misdirected().listener().equals(listener.name())) {
                var claim = HostClaim.ofIngress(
                        each.relay().host(), report.object().key().namespace());
                String obstacle = obstacle(claim, each, listener, byHost);
                if (obstacle == null) {
                    relays.computeIfAbsent(listener.name(), unused -> new ArrayList<>())
                            .add(each.relay());
                    added.add(each.misdirected());
                } else {
                    warnings.add(Contribution.Passthrough.refusal(claim.host(), obstacle));
                }
            }
        }
        return warnings;
    }

    private static Map<String, List<Contribution.RankedRoute>> byHost(
            Set<String> hosts, List<Contribution.RankedRoute> routes) {
        Map<String, List<Contribution.RankedRoute>> byHost = new HashMap<>();
        for (Contribution.RankedRoute each : routes) {
            for (String host : hostsOf(each.route())) {
                if (hosts.contains(host)
                        && !HealthzRoutes.NAME.equals(each.route().name())) {
                    byHost.computeIfAbsent(host, unused -> new ArrayList<>()).add(each);
                }
            }
        }
        return byHost;
    }

    private static List<String> hostsOf(RouteConfig route) {
        return route.match().hosts().isEmpty() ? List.of("") : route.match().hosts();
    }

    private @Nullable String obstacle(
            HostClaim claim,
            Contribution.Passthrough wanted,
            ListenerConfig listener,
            Map<String, List<Contribution.RankedRoute>> byHost) {
        Contribution.RankedRoute own = wanted.misdirected();
        List<PolicyConfig> sourceRanges = guards(own.route().policies());
        if (own.tier().number() > 0 || !owners.mayCertify(claim, claim.host(), listener.name())) {
            return "another namespace had this host first";
        } else if (listener.tls().clientAuth() != null
                || !guards(listener.policies()).isEmpty()) {
            return "the listener " + listener.name() + " checks requests or client certificates";
        } else if (!sourceRanges.isEmpty()
                && !listener.forwarded().trustedProxies().isEmpty()) {
            return "its source ranges need the header X-Forwarded-For of trusted proxies";
        } else if (byHost.getOrDefault(claim.host(), List.of()).stream()
                .anyMatch(each -> each.tier().number() == 0 && each.tier().holder() != Tier.Holder.INGRESS)) {
            return "a Gateway route serves this host too";
        } else if (behindGateways.contains(claim.namespace())) {
            return "a Service of its namespace serves a Gateway route";
        }
        return guardOn(claim, sourceRanges, listener, byHost)
                .or(() -> namespaceObstacles.computeIfAbsent(
                        List.of(listener.name(), claim.namespace(), sourceRanges),
                        unused -> guardOfNamespace(claim.namespace(), sourceRanges, listener, byHost)))
                .orElse(null);
    }

    private Optional<String> guardOfNamespace(
            String namespace,
            List<PolicyConfig> sourceRanges,
            ListenerConfig listener,
            Map<String, List<Contribution.RankedRoute>> byHost) {
        for (String host : Objects.requireNonNull(hostsByNamespace.get(namespace))) {
            Optional<String> guard = guardOn(HostClaim.ofIngress(host, namespace), sourceRanges, listener, byHost);
            if (guard.isPresent()) {
                return Optional.of("its namespace also serves " + (host.isEmpty() ? "unknown hosts" : host) + ", and "
                        + guard.get());
            }
        }
        return Optional.empty();
    }

    /** A guard other than these source ranges. Those of other tenants do not count, or they could end passthrough. */
    private Optional<String> guardOn(
            HostClaim claim,
            List<PolicyConfig> sourceRanges,
            ListenerConfig listener,
            Map<String, List<Contribution.RankedRoute>> byHost) {
        String host = claim.host();
        if (!inputs.settings().ingress().allows(host, claim.namespace())
                || (owners.ignoredHosts(claim.namespace()).contains(host) && !owners.isGranted(claim))) {
            return Optional.of("the rules for this host are ignored");
        } else if (FileRoutes.beforeCluster(listener).stream()
                .flatMap(route -> hostsOf(route).stream())
                .anyMatch(other -> HostClaim.patternsOf(host).contains(other)
                        || HostClaim.patternsOf(other).contains(host))) {
            return Optional.of("a route of the configuration file can match this host");
        }
        int tenant = Math.max(0, owners.tenants(host).indexOf(claim.namespace()));
        for (Contribution.RankedRoute each : byHost.getOrDefault(host, List.of())) {
            if (each.tier().holder() != Tier.Holder.INGRESS || each.tier().number() % Tier.DEFAULT_BACKENDS != tenant) {
                continue;
            }
            if (!sourceRanges.containsAll(guards(each.route().policies()))) {
                return Optional.of("the route " + each.route().name() + " checks or refuses requests");
            } else if (respondsItself(each.route())) {
                return Optional.of("the route " + each.route().name() + " keeps requests from the pods");
            }
        }
        return Optional.empty();
    }

    /** A redirect or a fixed response can hide a path as well as a deny does. That of app-root hides nothing. */
    private static boolean respondsItself(RouteConfig route) {
        return route.pool() == null
                && !(route.action() instanceof ConnectionAction)
                && !route.match().paths().equals(List.of("=/"));
    }

    private static List<PolicyConfig> guards(Policies policies) {
        return policies.all().stream().filter(PolicyConfig::protects).toList();
    }

    List<RouteConfig> on(ListenerConfig listener) {
        return relays.getOrDefault(listener.name(), List.of());
    }
}
