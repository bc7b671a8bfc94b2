package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.FileRoutes;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import io.millrace.proxy.traffic.policy.ConnectionAction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides which hosts are passed through. It reads the finished routes, so it sees every guard, whatever has asked for it. A host
 * that is not passed through keeps its HTTP routes.
 */
@NullMarked
final class PassthroughHosts {

    private final Inputs inputs;
    private final HostOwners owners;

    /** By listener. */
    private final Map<String, List<RouteConfig>> relays = new HashMap<>();

    PassthroughHosts(Inputs inputs, HostOwners owners) {
        this.inputs = inputs;
        this.owners = owners;
    }

    /** Adds a warning to the report of each Ingress that is turned down, and returns further HTTP routes. */
    List<Contribution.RankedRoute> decide(
            List<Contribution> reports, Map<String, List<Contribution.RankedRoute>> routes) {
        Set<String> hosts = new HashSet<>();
        reports.forEach(report ->
                report.passthroughs().forEach(each -> hosts.add(each.relay().host())));
        List<Contribution.RankedRoute> added = new ArrayList<>();
        for (ListenerConfig listener : inputs.ingressListeners()) {
            if (!hosts.isEmpty() && listener.tls() != null) {
                var byHost = firstTiers(hosts, routes.getOrDefault(listener.name(), List.of()));
                reports.replaceAll(report -> report.passthroughs().isEmpty()
                        ? report
                        : report.withWarnings(decide(report, listener, byHost, added)));
            }
        }
        return added;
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
                String obstacle =
                        obstacle(claim, each.misdirected(), listener, byHost.getOrDefault(claim.host(), List.of()));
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

    /** Later tiers do not count: the owner's path / leaves them no request. */
    private static Map<String, List<Contribution.RankedRoute>> firstTiers(
            Set<String> hosts, List<Contribution.RankedRoute> routes) {
        Map<String, List<Contribution.RankedRoute>> byHost = new HashMap<>();
        for (Contribution.RankedRoute each : routes) {
            for (String host : each.route().match().hosts()) {
                if (hosts.contains(host) && each.tier().number() == 0) {
                    byHost.computeIfAbsent(host, unused -> new ArrayList<>()).add(each);
                }
            }
        }
        return byHost;
    }

    private @Nullable String obstacle(
            HostClaim claim,
            Contribution.RankedRoute own,
            ListenerConfig listener,
            List<Contribution.RankedRoute> ofHost) {
        List<PolicyConfig> sourceRanges = guards(own.route().policies());
        if (own.tier().number() > 0 || !owners.mayCertify(claim, claim.host(), listener.name())) {
            return "another namespace had this host first";
        } else if (listener.tls().clientAuth() != null
                || !guards(listener.policies()).isEmpty()) {
            return "the listener " + listener.name() + " checks requests or client certificates";
        } else if (!sourceRanges.isEmpty()
                && !listener.forwarded().trustedProxies().isEmpty()) {
            return "its source ranges need the header X-Forwarded-For of trusted proxies";
        } else if (FileRoutes.beforeCluster(listener).stream()
                .map(route -> route.match().hosts())
                .anyMatch(
                        hosts -> hosts.isEmpty() || !Collections.disjoint(hosts, HostClaim.patternsOf(claim.host())))) {
            return "a route of the configuration file can match this host";
        }
        for (Contribution.RankedRoute each : ofHost) {
            if (each.tier().holder() != Tier.Holder.INGRESS) {
                return "a Gateway route serves this host too";
            } else if (!sourceRanges.containsAll(guards(each.route().policies()))) {
                return "the route " + each.route().name() + " checks or refuses requests";
            } else if (respondsItself(each.route())) {
                return "the route " + each.route().name() + " keeps requests from the pods";
            }
        }
        return null;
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
