package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Who owns each host of the Ingress listeners, decided before any Ingress or route is translated. Immutable.
 *
 * <p>A host has tiers, and a tier gets only the requests that no earlier one matches. Each namespace with an Ingress ends
 * a tier, so Gateway routes merge unless an Ingress of another namespace came before them. A new claim is refused if its more
 * specific host would take it past another namespace. A host that the operator lists has one tier.
 */
@NullMarked
public final class HostOwners {
    /**
     * What was decided for one Gateway route.
     *
     * @param tiers for the hosts that have Ingresses
     * @param ignored the hosts that it must not serve, not even through a wildcard
     */
    public record Standing(Map<String, Tier> tiers, Set<String> refused, Set<String> ignored) {
        public static final Standing UNCONTESTED = new Standing(Map.of(), Set.of(), Set.of());
    }

    private final KubernetesConfig.IngressConfig settings;
    private final Map<HostClaim, List<HostClaim.Use>> uses = new LinkedHashMap<>();
    private final Map<HostClaim, Integer> positions = new HashMap<>();

    /** By host, earliest first. */
    private final Map<String, List<HostClaim>> granted = new LinkedHashMap<>();

    private final Map<String, Set<String>> ignoredByNamespace = new HashMap<>();
    private final Map<ApiObject, Standing> standings = new HashMap<>();
    private final HostRecord record;

    /**
     * @param all those of the Ingresses, and those of the Gateway API that overlap them
     * @param ignored hosts that an Ingress names but can never serve
     * @param parked not served, but they keep a recorded place, so that a change of class or reservations can be undone
     * @param incomplete namespaces whose Ingresses are not all known. They keep their recorded hosts
     */
    public HostOwners(
            KubernetesConfig.IngressConfig settings,
            String stored,
            List<HostClaim.Use> all,
            List<HostClaim> ignored,
            Set<HostClaim> parked,
            Set<String> incomplete) {
        this.settings = settings;
        all.stream()
                .sorted(Comparator.comparing(HostClaim.Use::object, ApiObject.OLDEST_FIRST))
                .forEach(use -> uses.computeIfAbsent(use.claim(), unused -> new ArrayList<>(1))
                        .add(use));
        ignored.forEach(this::ignore);
        Set<HostClaim> recorded = new LinkedHashSet<>(HostRecord.claims(stored));
        List<HostClaim> kept = new ArrayList<>();
        for (HostClaim claim : ClaimOrder.of(recorded, HostRecord.version(stored), uses)) {
            boolean isMade = uses.containsKey(claim)
                    || (claim.isIngress()
                            && incomplete.contains(claim.namespace())
                            && !parked.contains(claim)
                            && settings.allows(claim.host(), claim.namespace()));
            if (isMade && (recorded.contains(claim) || isFree(claim))) {
                positions.put(claim, kept.size());
                granted.computeIfAbsent(claim.host(), unused -> new ArrayList<>(1))
                        .add(claim);
                kept.add(claim);
            } else if (isMade && claim.kind() != HostClaim.Kind.CERTIFICATE && !isOnlySolver(claim)) {
                ignore(claim);
            } else if (!isMade && parked.contains(claim)) {
                kept.add(claim);
            }
        }
        record = settings.listeners().isEmpty() ? new HostRecord(stored, stored, false) : HostRecord.of(stored, kept);
        all.stream()
                .filter(use -> use.claim().kind() == HostClaim.Kind.ROUTE)
                .collect(Collectors.groupingBy(HostClaim.Use::object))
                .forEach((route, own) -> standings.put(route, decide(own)));
    }

    private void ignore(HostClaim claim) {
        ignoredByNamespace
                .computeIfAbsent(claim.namespace(), unused -> new TreeSet<>())
                .add(claim.host());
    }

    /** A solver has no guards, and comes and goes with each renewal, so it must not move other requests. */
    public boolean isOnlySolver(HostClaim claim) {
        return uses.containsKey(claim) && uses.get(claim).stream().allMatch(HostClaim.Use::isSolver);
    }

    private boolean isFree(HostClaim claim) {
        String host = claim.host();
        // No request gets past a host with an Ingress, so nobody loses by a claim that comes after it.
        int place = claim.isIngress() ? position(host, claim.namespace()) : Integer.MAX_VALUE;
        return host.isEmpty()
                || isListed(host)
                || tenants(host).stream().anyMatch(tenant -> position(host, tenant) < place)
                || (!takesFromIngress(claim) && !(claim.isIngress() && takesFromRoute(claim)));
    }

    /** The wildcard of an Ingress covers one label. It has no right to a name that another namespace had before it. */
    private boolean takesFromIngress(HostClaim claim) {
        String wildcard = HostClaim.patternsOf(claim.host()).get(1);
        List<String> tenants = tenants(wildcard);
        if (claim.host().startsWith("*") || wildcard.isEmpty() || tenants.isEmpty()) {
            return false;
        }
        String owner = tenants.get(0);
        int since = position(wildcard, owner);
        return position(wildcard, claim.namespace()) > since
                && on(claim.host()).stream()
                        .limit(1)
                        .noneMatch(first -> !first.namespace().equals(owner) && position(first) < since);
    }

    /**
     * It takes nothing on a listener where its namespace has a route that is as specific, because those merge anyway. An older
     * route on another listener gives it no right, since that may have been edited while the host was not recorded.
     */
    private boolean takesFromRoute(HostClaim claim) {
        Set<String> merged = new HashSet<>();
        int since = Integer.MAX_VALUE;
        for (String pattern : HostClaim.patternsOf(claim.host())) {
            since = Math.min(since, position(HostClaim.ofIngress(pattern, claim.namespace())));
            boolean hasNarrowerRoute = !merged.isEmpty();
            merged.addAll(listeners(new HostClaim(HostClaim.Kind.ROUTE, pattern, claim.namespace())));
            for (HostClaim other : on(pattern)) {
                if (!pattern.isEmpty()
                        && other.kind() == HostClaim.Kind.ROUTE
                        && position(other) < since
                        && !merged.containsAll(listeners(other))
                        && !(hasNarrowerRoute && onlyRedirects(other))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Many Gateways redirect a whole wildcard to HTTPS, which must not keep out the solvers of the names under it. */
    private boolean onlyRedirects(HostClaim route) {
        return uses.getOrDefault(route, List.of()).stream()
                .map(use -> use.object().json())
                .allMatch(json -> json.findValue("requestRedirect") != null && json.findValue("backendRefs") == null);
    }

    private List<String> listeners(HostClaim claim) {
        return isGranted(claim)
                ? uses.getOrDefault(claim, List.of()).stream()
                        .map(HostClaim.Use::listener)
                        .toList()
                : List.of();
    }

    private Standing decide(List<HostClaim.Use> ofRoute) {
        Map<String, Tier> tiers = new HashMap<>();
        Set<String> refused = new HashSet<>();
        Set<String> ignored = Set.of();
        for (HostClaim.Use use : ofRoute) {
            HostClaim claim = use.claim();
            List<String> tenants = tenants(claim.host());
            if (!isGranted(claim)) {
                refused.add(claim.host());
            } else if (!tenants.isEmpty()) {
                int tier = routeTier(claim);
                boolean isSenior = tier < tenants.size() && !tenants.get(tier).equals(claim.namespace());
                tiers.put(
                        claim.host(),
                        new Tier(claim.host(), tier, isSenior ? Tier.Holder.SENIOR_ROUTE : Tier.Holder.ROUTE));
            }
            if (HostClaim.isWide(claim.host())) {
                ignored = ignoredHosts(claim.namespace());
            }
        }
        return new Standing(Map.copyOf(tiers), Set.copyOf(refused), ignored);
    }

    private int routeTier(HostClaim route) {
        String host = route.host();
        List<String> tenants = tenants(host);
        int tier = tenants.size();
        while (tier > 0
                && (position(host, tenants.get(tier - 1)) >= position(host, route.namespace())
                        || servesByRoutes(host, tenants.get(tier - 1)))) {
            tier--;
        }
        return tier;
    }

    private boolean servesByRoutes(String host, String namespace) {
        return isOnlySolver(HostClaim.ofIngress(host, namespace))
                && isGranted(new HostClaim(HostClaim.Kind.ROUTE, host, namespace));
    }

    /** The namespaces with Ingresses on a host, each at the index of its tier. Empty if the operator lists the host. */
    public List<String> tenants(String host) {
        List<String> tenants = new ArrayList<>(1);
        for (HostClaim claim : on(host)) {
            if (claim.isIngress() && !isListed(host)) {
                tenants.add(claim.namespace());
            }
        }
        tenants.sort(Comparator.comparingInt(namespace -> position(host, namespace)));
        return tenants;
    }

    /** A host takes the certificates of its first namespace, of an earlier wildcard, and of the Gateway that its first tier uses. */
    public boolean mayCertify(HostClaim supplier, String host, String listener) {
        if (isListed(host)) {
            return settings.allows(host, supplier.namespace());
        }
        List<HostClaim> claims = on(host);
        if (claims.isEmpty()) {
            return !uses.containsKey(supplier);
        }
        List<String> onListener = claims.stream()
                .filter(claim -> claim.isIngress() || listeners(claim).contains(listener))
                .map(HostClaim::namespace)
                .toList();
        boolean servesOnlyOthers =
                supplier.isIngress() && !onListener.isEmpty() && !onListener.contains(supplier.namespace());
        return (supplier.namespace().equals(claims.get(0).namespace()) && !servesOnlyOthers)
                || position(supplier) < position(claims.get(0))
                || (!supplier.isIngress()
                        && claims.stream()
                                .anyMatch(claim -> claim.kind() == HostClaim.Kind.ROUTE
                                        && routeTier(claim) == 0
                                        && listeners(claim).contains(listener)));
    }

    private boolean isListed(String host) {
        return !settings.hosts().isEmpty() && settings.namespacesOf(host) != null;
    }

    private int position(HostClaim claim) {
        return positions.getOrDefault(claim, Integer.MAX_VALUE);
    }

    /** That of the namespace's first claim of any kind. */
    private int position(String host, String namespace) {
        int first = Integer.MAX_VALUE;
        for (HostClaim.Kind kind : HostClaim.Kind.values()) {
            first = Math.min(first, position(new HostClaim(kind, host, namespace)));
        }
        return first;
    }

    /** The granted claims, earliest first. */
    public List<HostClaim> on(String host) {
        return granted.getOrDefault(host, List.of());
    }

    /** The granted claims of the Ingresses in these namespaces. */
    public List<HostClaim> ingressClaimsOf(Set<String> namespaces) {
        return namespaces.isEmpty()
                ? List.of()
                : granted.values().stream()
                        .flatMap(List::stream)
                        .filter(claim -> claim.isIngress() && namespaces.contains(claim.namespace()))
                        .toList();
    }

    public boolean isGranted(HostClaim claim) {
        return positions.containsKey(claim);
    }

    public Set<String> hosts() {
        return granted.keySet();
    }

    /** Those for which the namespace has rules that are not served. Its wider rules may lack their guards. */
    public Set<String> ignoredHosts(String namespace) {
        return ignoredByNamespace.getOrDefault(namespace, Set.of());
    }

    public Standing standing(ApiObject route) {
        return standings.isEmpty() ? Standing.UNCONTESTED : standings.getOrDefault(route, Standing.UNCONTESTED);
    }

    public HostRecord record() {
        return record;
    }
}
