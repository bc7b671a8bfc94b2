package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.ingress.HostShare.Claim;
import io.millrace.proxy.feature.kubernetes.ingress.HostShare.Entry;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.MissingNode;

/**
 * Divides one host between its Ingresses. A tenant is a namespace, or all those that the operator lists for the host. Between
 * tenants the earlier on the host wins, and within one the more specific path. The first tenant owns the host and its certificate.
 */
@NullMarked
final class HostConflicts {

    record Resolve(String host) implements Inputs.Query<Map<Ingress, HostShare>> {
        @Override
        public Map<Ingress, HostShare> compute(Inputs inputs) {
            ServedIngresses.Rivals rivals = inputs.get(new ServedIngresses.OnHost(host));
            HostConflicts conflicts =
                    new HostConflicts(inputs, host, inputs.settings().ingress().namespacesOf(host) != null);
            rivals.tenants().forEach(conflicts::tenant);
            return conflicts.resolve(rivals.ingresses());
        }
    }

    /** What the Ingresses of one tenant have in common on the host. */
    private static final class Tenant {
        final int position;
        boolean usesRegex;
        Snippet serverSnippet = Snippet.NONE;
        final List<Snippet> snippets = new ArrayList<>();

        @Nullable
        String problem;

        @Nullable
        ClientAuth clientAuth;

        final Map<String, List<Entry>> byPlace = new HashMap<>();

        Tenant(int position) {
            this.position = position;
        }
    }

    private static final int MAX_SERVER_SNIPPETS = 16;

    private final Inputs inputs;
    private final String host;
    private final boolean isShared;
    private final Map<String, Tenant> tenants = new HashMap<>();
    private final List<Entry> served = new ArrayList<>();
    private final Map<Entry, Entry> canaries = new HashMap<>();
    private final Map<Ingress, List<String>> warnings = new HashMap<>();
    private @Nullable Ingress withCertificate;
    private boolean ownerHasTls;

    private HostConflicts(Inputs inputs, String host, boolean isShared) {
        this.inputs = inputs;
        this.isShared = isShared;
        this.host = host;
    }

    private Map<Ingress, HostShare> resolve(List<Ingress> all) {
        List<Ingress> mains = all.stream().filter(each -> !each.isCanary).toList();
        for (Ingress ingress : mains) {
            tenant(ingress).usesRegex |= ingress.usesRegex;
            addCertificate(ingress);
            if (!HostAliases.hasOrigin(inputs, ingress, host)) {
                tenant(ingress).problem = "it is an alias of a host that another namespace had first";
            }
        }
        all.stream().filter(each -> each.hostProblem != null).forEach(each -> tenant(each).problem = each.hostProblem);
        mains.forEach(ingress -> entries(ingress).forEach(this::addPath));
        mains.forEach(this::addServerSnippet);
        mains.forEach(this::addClientAuth);
        all.stream().filter(each -> each.isCanary).forEach(this::addClientAuth);
        mains.stream().filter(each -> tenant(each).clientAuth != null).forEach(this::addRest);
        all.stream().filter(each -> each.isCanary).flatMap(this::entries).forEach(this::addCanary);

        if (tenants.size() > 1) {
            warnOfHiddenPaths();
        }
        Map<Ingress, List<Claim>> claims = new HashMap<>();
        for (Entry entry : served) {
            Claim claim = new Claim(
                    entry,
                    canaries.get(entry),
                    Tier.ofIngress(host, position(entry)),
                    rank(entry),
                    tenant(entry.ingress()).serverSnippet,
                    tenant(entry.ingress()).usesRegex,
                    tenant(entry.ingress()).clientAuth);
            Stream.concat(Stream.of(entry), Stream.ofNullable(claim.canary()))
                    .forEach(each -> claims.computeIfAbsent(each.ingress(), unused -> new ArrayList<>())
                            .add(claim));
        }
        return all.stream()
                .collect(Collectors.toUnmodifiableMap(
                        ingress -> ingress,
                        ingress -> new HostShare(
                                host,
                                List.copyOf(claims.getOrDefault(ingress, List.of())),
                                !mains.isEmpty() && mains.get(0).equals(ingress),
                                tenant(ingress).position == 0,
                                ownerHasTls || secret(ingress) != null || ingress.annotations.isTrue("ssl-passthrough"),
                                ingress.equals(withCertificate) ? Objects.requireNonNull(secret(ingress)) : "",
                                tenant(ingress).problem,
                                warnings.getOrDefault(ingress, List.of()))));
    }

    private Tenant tenant(Ingress ingress) {
        return tenant(isShared ? "" : ingress.namespace());
    }

    private Tenant tenant(String name) {
        return tenants.computeIfAbsent(name, unused -> new Tenant(tenants.size()));
    }

    private Stream<Entry> entries(Ingress ingress) {
        return ingress.paths(host).stream()
                .map(path -> new Entry(ingress, tenant(ingress).usesRegex ? path.asRegex() : path));
    }

    private @Nullable String secret(Ingress ingress) {
        return ingress.secrets.of(inputs, ingress, host);
    }

    private void addCertificate(Ingress ingress) {
        String secret = secret(ingress);
        boolean isOwner = tenant(ingress).position == 0;
        ownerHasTls |= isOwner && secret != null;
        if (secret == null || secret.isEmpty()) {
            return;
        }
        if (!isOwner) {
            warn(ingress, "its certificate for " + host + " is ignored, because another namespace had this host first");
        } else if (withCertificate == null) {
            withCertificate = ingress;
        } else if (!secret.equals(secret(withCertificate))) {
            warn(ingress, "its certificate for " + host + " is ignored, because " + withCertificate.key() + " has one");
        }
    }

    private void addPath(Entry entry) {
        IngressPath path = entry.path();
        List<Entry> rivals = tenant(entry.ingress()).byPlace.computeIfAbsent(path.place(), unused -> new ArrayList<>());
        for (Entry rival : rivals) {
            if (sameRequests(rival.path(), path)) {
                warn(
                        entry.ingress(),
                        path.describe() + " is ignored, because "
                                + rival.ingress().key() + " had it first");
                return;
            }
        }
        for (Entry rival : rivals) {
            if (rival.path().type() != path.type() && !rival.ingress().equals(entry.ingress())) {
                Entry winner = rank(entry) > rank(rival) ? entry : rival;
                Entry loser = winner.equals(entry) ? rival : entry;
                warn(
                        loser.ingress(),
                        loser.path().describe() + " gets no request that "
                                + winner.ingress().key() + " matches with another pathType");
            }
        }
        rivals.add(entry);
        served.add(entry);
    }

    /** ingress-nginx takes only the oldest. Here all count, so that no order of creation loses a guard. */
    private void addServerSnippet(Ingress ingress) {
        Tenant tenant = tenant(ingress);
        Snippet snippet = ingress.annotations.snippet(Snippet.OF_HOST);
        if (snippet.equals(Snippet.NONE) || tenant.snippets.contains(snippet)) {
            return;
        }
        if (tenant.snippets.size() < MAX_SERVER_SNIPPETS) {
            tenant.snippets.add(snippet);
            tenant.serverSnippet = inputs.get(new Snippet.Join(List.copyOf(tenant.snippets)));
        } else {
            tenant.problem = "its host has more than " + MAX_SERVER_SNIPPETS + " different server-snippets";
        }
        if (snippet.mayGuard() || tenant.problem != null) {
            addRest(ingress);
        }
    }

    /** As in ingress-nginx, the oldest decides. A host has one handshake, so only its owner can ask for certificates. */
    private void addClientAuth(Ingress ingress) {
        Tenant tenant = tenant(ingress);
        ClientAuth own = ingress.clientAuth;
        if (own == null || own.secret() == null || ingress.redirectTarget(host) != null) {
            return;
        }
        if (tenant.position > 0) {
            tenant.problem = "it cannot ask for client certificates, because another namespace had this host first";
        }
        tenant.clientAuth = Objects.requireNonNullElse(tenant.clientAuth, own);
    }

    /** A guard of the host also covers the paths that no Ingress names, so later tenants get none of them. */
    private void addRest(Ingress ingress) {
        Tenant tenant = tenant(ingress);
        if (!tenant.byPlace.containsKey("")
                && tenant.byPlace.getOrDefault("/", List.of()).stream()
                        .noneMatch(each -> each.path().text().equals("/"))) {
            addPath(new Entry(ingress, IngressPath.rest(host)));
        }
    }

    private void addCanary(Entry canary) {
        Entry main = tenant(canary.ingress()).byPlace.getOrDefault(canary.path().place(), List.of()).stream()
                .filter(each -> sameNamespace(each, canary) && sameRequests(each.path(), canary.path()))
                .findFirst()
                .orElse(null);
        if (main == null || canaries.putIfAbsent(main, canary) != null) {
            warn(
                    canary.ingress(),
                    "the canary for " + canary.path().describe() + " is ignored, because "
                            + (main == null
                                    ? "no Ingress of its namespace serves it with this pathType"
                                    : "there is an older one"));
        }
    }

    private static boolean sameNamespace(Entry one, Entry other) {
        return one.ingress().namespace().equals(other.ingress().namespace());
    }

    /** For two paths with one place. */
    private static boolean sameRequests(IngressPath one, IngressPath other) {
        return one.type() == other.type()
                && (one.type() == IngressPath.Type.PREFIX || one.text().equals(other.text()));
    }

    private int position(Entry entry) {
        // The backend for unknown hosts claims no path.
        boolean isLast = host.isEmpty()
                && entry.path().type() == IngressPath.Type.DEFAULT
                && !tenant(entry.ingress()).serverSnippet.mayGuard();
        return tenant(entry.ingress()).position + (isLast ? Tier.DEFAULT_BACKENDS : 0);
    }

    private void warnOfHiddenPaths() {
        Map<Entry, Integer> enclosing = Seniority.inherited(served.stream()
                .map(entry -> new Seniority(entry, entry.path().scope(), position(entry)))
                .toList());
        for (Entry entry : served) {
            if (enclosing.getOrDefault(entry, Tier.LAST) < tenant(entry.ingress()).position) {
                warn(
                        entry.ingress(),
                        entry.path().describe() + " gets no request that an earlier namespace on this host matches"
                                + " (to share a host, list both namespaces in kubernetes.ingress.hosts)");
            }
        }
    }

    /** Prefix /a and ImplementationSpecific /a/ are one location in nginx. A guard wins that tie, and then the narrower path. */
    private static long rank(Entry entry) {
        IngressPath path = entry.path();
        boolean guardCounts = path.type() != IngressPath.Type.REGEX
                && entry.ingress().annotations.mayGuard();
        return 4L * path.precedence() + (guardCounts ? 2 : 0) + (path.type() == IngressPath.Type.PREFIX ? 0 : 1);
    }

    /** Lower than that of any plain path with this text, and higher than those of the shorter ones that cover it. */
    static long rankBelow(String text) {
        return 4L
                * IngressPath.of("", IngressPath.Type.TEXT, text, MissingNode.getInstance())
                        .precedence();
    }

    private void warn(Ingress ingress, String text) {
        warnings.computeIfAbsent(ingress, unused -> new ArrayList<>()).add(text);
    }
}
