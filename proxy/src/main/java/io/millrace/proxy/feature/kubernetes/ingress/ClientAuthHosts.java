package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.feature.kubernetes.model.ClosedHosts;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Extends the client certificate rules of Ingresses to the rest of their hosts: the handshake, and the Gateway routes of the
 * same tenant. A guarded route on a host whose handshake does not ask responds 421. An instance serves one translation.
 */
@NullMarked
public final class ClientAuthHosts {

    /** A host as one namespace uses it. The namespace is empty for all that the operator lists for the host. */
    private record Tenancy(String host, String namespace) {}

    private final KubernetesConfig.IngressConfig settings;
    private final HostOwners owners;

    /** Also those whose rule is unusable, or may be in an Ingress that did not fit into memory. */
    private final Set<Tenancy> asking = new HashSet<>();

    private final Map<Tenancy, ClientAuthGuard> guards = new HashMap<>();
    private final Map<String, Map<String, List<X509Certificate>>> casByListener = new HashMap<>();

    public ClientAuthHosts(Inputs inputs, HostOwners owners) {
        settings = inputs.settings().ingress();
        this.owners = owners;
        for (Ingress ingress : inputs.get(new ServedIngresses.Find()).all()) {
            ingress.clientAuthHosts.forEach(host -> asking.add(tenancy(host, ingress.namespace())));
        }
        owners.ingressClaimsOf(inputs.shortage().incompleteNamespaces())
                .forEach(claim -> asking.add(tenancy(claim.host(), claim.namespace())));
    }

    private Tenancy tenancy(String host, String namespace) {
        boolean isListed = settings.namespacesOf(host) != null && settings.allows(host, namespace);
        return new Tenancy(host, isListed ? "" : namespace);
    }

    /** Notes its guards. Returns it with a warning for each host whose handshakes belong to another namespace. */
    public Contribution add(Contribution contribution) {
        List<String> warnings = new ArrayList<>();
        String namespace = contribution.object().key().namespace();
        for (Contribution.RankedRoute each : contribution.routes()) {
            ClientAuthGuard guard = each.route().policies().of(ClientAuthGuard.TYPE);
            if (guard == null) {
                continue;
            }
            String host = each.tier().host();
            guards.putIfAbsent(tenancy(host, namespace), guard);
            if (owners.mayCertify(HostClaim.ofIngress(host, namespace), host, each.listener())) {
                casByListener
                        .computeIfAbsent(each.listener(), unused -> new HashMap<>())
                        .put(host, guard.cas().certificates());
            } else {
                warnings.add("it cannot ask for client certificates on " + host
                        + ", because another namespace had this host first");
            }
        }
        return contribution.withWarnings(warnings);
    }

    /** Whose rule holds for a namespace's routes on a host; null for none. An Ingress exempts its name from a wildcard. */
    private @Nullable Tenancy ruleFor(String host, String namespace) {
        Tenancy own = tenancy(host, namespace);
        if (asking.contains(own)) {
            return own;
        }
        Tenancy wider = tenancy(TlsSecrets.wildcard(host), namespace);
        boolean follows = asking.contains(wider)
                && owners.on(host).stream()
                        .filter(claim -> claim.isIngress() && !owners.isOnlySolver(claim))
                        .noneMatch(claim -> tenancy(host, claim.namespace()).equals(own));
        return follows ? wider : null;
    }

    /** Gives a Gateway route the guard of its host, or else closes it. Call it after {@link #add} has seen every Ingress. */
    public Contribution guardGatewayRoutes(Contribution contribution) {
        if (asking.isEmpty() || !contribution.object().key().kind().isRoute()) {
            return contribution;
        }
        List<Contribution.RankedRoute> routes = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        for (Contribution.RankedRoute each : contribution.routes()) {
            Tier tier = each.tier();
            Tenancy rule = settings.listeners().containsKey(each.listener())
                    ? ruleFor(tier.host(), contribution.object().key().namespace())
                    : null;
            RouteConfig route = each.route();
            if (rule != null && !route.action().sources().isEmpty() && !isSolver(contribution, route)) {
                ClientAuthGuard guard = guards.get(rule);
                route = guard == null ? ClosedHosts.refusalFor(route) : guard.addTo(route);
                if (guard == null) {
                    warnings.add("it responds 503 on " + tier.host() + ", because an Ingress that may ask for client"
                            + " certificates there is not served");
                }
            }
            routes.add(each.with(route));
        }
        return contribution.withRoutes(routes).withWarnings(warnings);
    }

    private static boolean isSolver(Contribution contribution, RouteConfig route) {
        List<String> paths = route.match().paths();
        return paths.size() == 1
                && paths.getFirst().startsWith("=" + IngressPath.CHALLENGES)
                && contribution.pools().stream()
                        .allMatch(pool -> pool.service().name().startsWith(IngressPath.SOLVER_SERVICE));
    }

    /** The CAs that handshakes ask for, by host. A name under a wildcard has none if any of its rules is exempt. */
    public Map<String, List<X509Certificate>> of(ListenerConfig listener) {
        Map<String, List<X509Certificate>> own = casByListener.getOrDefault(listener.name(), Map.of());
        Map<String, List<X509Certificate>> all = new HashMap<>(own);
        if (own.keySet().stream().anyMatch(HostClaim::isWide)) {
            owners.hosts().stream()
                    .filter(host -> !HostClaim.isWide(host) && own.containsKey(TlsSecrets.wildcard(host)))
                    .filter(host -> owners.on(host).stream()
                            .anyMatch(claim -> claim.kind() != HostClaim.Kind.CERTIFICATE
                                    && ruleFor(host, claim.namespace()) == null))
                    .forEach(host -> all.putIfAbsent(host, List.of()));
        }
        return all;
    }
}
