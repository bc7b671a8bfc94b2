package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The further hosts that server-alias and from-to-www-redirect ask for. An alias becomes a host of every Ingress that its tenant has
 * on the original host, so it is claimed and guarded like any other.
 */
@NullMarked
final class HostAliases {

    /** The host whose paths a further one has, or to which it redirects. */
    record Origin(String host, boolean redirects) {}

    /** What one Ingress gets, by further host. */
    record Added(Map<String, Origin> origins, List<String> warnings) {
        static final Added NONE = new Added(Map.of(), List.of());
    }

    /** The tenant is a namespace, or empty for those that the operator lists for the host. */
    private record Site(String tenant, String host) {}

    private static final Pattern HOST =
            Pattern.compile("(?=.{1,253}$)(?:\\*\\.)?[a-z0-9-]{1,63}(?:\\.[a-z0-9-]{1,63})*");

    /** For each namespace. The memory of watched objects does not count the copies. */
    private static final int MAX_COPIED_PATHS = 2000;

    private final KubernetesConfig.IngressConfig settings;
    private final Map<Site, List<Ingress>> bySite = new HashMap<>();
    private final Set<Site> taken = new HashSet<>();
    private final Map<String, Long> copies = new HashMap<>();
    private final Map<Ingress, Added> added = new HashMap<>();

    private HostAliases(KubernetesConfig.IngressConfig settings) {
        this.settings = settings;
    }

    /** The valid names in server-alias. */
    static List<String> names(Annotations annotations) {
        return items(annotations).filter(HOST.asMatchPredicate()).toList();
    }

    private static Stream<String> items(Annotations annotations) {
        return annotations.list("server-alias", "").stream()
                .flatMap(item -> Stream.of(item.toLowerCase(Locale.ROOT).split("\\s+")));
    }

    /** The same Ingresses in the same order, with their further hosts. */
    static List<Ingress> addTo(List<Ingress> all, Inputs inputs) {
        List<Ingress> asking = all.stream()
                .filter(each -> !each.isCanary
                        && (each.annotations.has("server-alias") || each.annotations.has("from-to-www-redirect")))
                .toList();
        if (asking.isEmpty()) {
            return all;
        }
        var aliases = new HostAliases(inputs.settings().ingress());
        all.forEach(aliases::index);
        asking.forEach(aliases::addAliases);
        asking.forEach(aliases::addRedirects);
        return all.stream()
                .map(each -> {
                    Added own = aliases.added.get(each);
                    return own == null ? each : inputs.get(new Ingress.Read(each.object, own));
                })
                .toList();
    }

    /** False for an alias of a host that belongs to another tenant, whose guards it would lack. */
    static boolean hasOrigin(Inputs inputs, Ingress ingress, String host) {
        Origin origin = ingress.aliases.origins().get(host);
        if (origin == null || origin.redirects()) {
            return true;
        }
        ServedIngresses.Rivals rivals = inputs.get(new ServedIngresses.OnHost(origin.host()));
        return rivals.ingresses().contains(ingress) && rivals.tenants().indexOf(ingress.namespace()) <= 0;
    }

    private void index(Ingress ingress) {
        for (String host : ingress.isCanary ? ingress.pathsByHost.keySet() : ingress.claimedHosts) {
            bySite.computeIfAbsent(site(ingress, host), unused -> new ArrayList<>(1))
                    .add(ingress);
        }
    }

    private Site site(Ingress ingress, String host) {
        return new Site(
                settings.hosts().isEmpty() || settings.namespacesOf(host) == null ? ingress.namespace() : "", host);
    }

    private void addAliases(Ingress ingress) {
        String host = ingress.claimedHosts.stream()
                .filter(each -> !each.isEmpty() && hasRules(ingress, each))
                .findFirst()
                .orElse("");
        List<Ingress> siblings = bySite.getOrDefault(site(ingress, host), List.of());
        long paths = siblings.stream()
                .mapToLong(each -> Math.max(1, each.paths(host).size()))
                .sum();
        boolean isShared = siblings.stream().anyMatch(each -> !each.namespace().equals(ingress.namespace()));
        for (String alias : items(ingress.annotations).toList()) {
            // Each path of a wildcard has a regular expression.
            long total = copies.getOrDefault(ingress.namespace(), 0L)
                    + paths * (HostClaim.isWide(alias) ? 1 + alias.length() / 16 : 1);
            if (host.isEmpty() || !HOST.matcher(alias).matches()) {
                ignore(ingress, alias, "it must be a name or a wildcard, for a rule with a host");
            } else if (isShared && !Objects.equals(settings.namespacesOf(alias), settings.namespacesOf(host))) {
                ignore(ingress, alias, "kubernetes.ingress.hosts does not list it for the namespaces of " + host);
            } else if (total > MAX_COPIED_PATHS) {
                ignore(ingress, alias, "the aliases of its namespace have more than " + MAX_COPIED_PATHS + " paths");
            } else if (take(ingress, alias)) {
                copies.put(ingress.namespace(), total);
                siblings.forEach(each -> of(each).origins().put(alias, new Origin(host, false)));
            }
        }
    }

    private void addRedirects(Ingress ingress) {
        for (String host : ingress.pathsByHost.keySet()) {
            String other = host.startsWith("www.") ? host.substring("www.".length()) : "www." + host;
            if (ingress.annotations.isTrue("from-to-www-redirect")
                    && hasRules(ingress, host)
                    && HOST.matcher(other).matches()
                    && take(ingress, other)) {
                of(ingress).origins().put(other, new Origin(host, true));
            }
        }
    }

    /** The tenant's own rules for a name go first. */
    private boolean take(Ingress ingress, String name) {
        if (!settings.allows(name, ingress.namespace())) {
            ignore(ingress, name, "kubernetes.ingress.hosts does not list its namespace for it");
            return false;
        }
        Site site = site(ingress, name);
        return bySite.getOrDefault(site, List.of()).stream().noneMatch(each -> hasRules(each, name)) && taken.add(site);
    }

    /** cert-manager's solver comes with each renewal, and must not end an alias. */
    private static boolean hasRules(Ingress ingress, String host) {
        return !ingress.isCanary && !ingress.use(host).isSolver();
    }

    private void ignore(Ingress ingress, String name, String reason) {
        if (of(ingress).warnings().isEmpty()) {
            of(ingress).warnings().add("the further host " + Refused.quoted(name) + " is ignored, because " + reason);
        }
    }

    private Added of(Ingress ingress) {
        return added.computeIfAbsent(ingress, unused -> new Added(new TreeMap<>(), new ArrayList<>()));
    }
}
