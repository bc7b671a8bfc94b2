package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.ingress.HostShare.Claim;
import io.millrace.proxy.feature.kubernetes.ingress.HostShare.Entry;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Divides one host between its Ingresses. A tenant is a namespace, or all those that the operator lists for the host. Between
 * tenants the earlier on the host wins, and within one the more specific path. The first tenant owns the host and its certificate.
 */
@NullMarked
final class HostConflicts {

    record Resolve(String host) implements Inputs.Query<Map<Ingress, HostShare>> {
        @Override
        public Map<Ingress, HostShare> compute(Inputs inputs) {
            return new HostConflicts(host, inputs.settings().ingress().namespacesOf(host) != null)
                    .resolve(inputs.get(new ServedIngresses.OnHost(host)));
        }
    }

    /** What the Ingresses of one tenant have in common on the host. */
    private static final class Tenant {
        final int position;
        boolean usesRegex;

        @Nullable
        ObjectKey tooLarge;

        /** The length of the longest expression with each literal start. */
        final Map<String, Integer> longest = new HashMap<>();

        final Map<String, List<Entry>> byPlace = new HashMap<>();

        Tenant(int position) {
            this.position = position;
        }
    }

    private static final int LAST_POSITION = 0xfffff;

    private final String host;
    private final boolean isShared;
    private final Map<String, Tenant> tenants = new HashMap<>();
    private final List<Entry> served = new ArrayList<>();
    private final Map<Entry, Entry> canaries = new HashMap<>();
    private final Map<Ingress, List<String>> warnings = new HashMap<>();
    private @Nullable Ingress withCertificate;
    private boolean ownerHasTls;

    private HostConflicts(String host, boolean isShared) {
        this.isShared = isShared;
        this.host = host;
    }

    private Map<Ingress, HostShare> resolve(List<Ingress> all) {
        List<Ingress> mains = all.stream().filter(each -> !each.isCanary).toList();
        for (Ingress ingress : mains) {
            Tenant tenant = tenant(ingress);
            tenant.usesRegex |= ingress.usesRegex;
            tenant.tooLarge = ingress.isTooLarge ? ingress.key() : tenant.tooLarge;
            addCertificate(ingress);
        }
        mains.forEach(ingress -> entries(ingress).forEach(this::addPath));
        all.stream().filter(each -> each.isCanary).flatMap(this::entries).forEach(this::addCanary);

        if (tenants.size() > 1) {
            warnOfHiddenPaths();
        }
        Map<Ingress, List<Claim>> claims = new HashMap<>();
        for (Entry entry : served) {
            Claim claim = new Claim(entry, canaries.get(entry), rank(entry, position(entry)));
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
                                ownerHasTls || ingress.secret(host) != null,
                                ingress.equals(withCertificate) ? Objects.requireNonNull(ingress.secret(host)) : "",
                                ingress.isTooLarge ? ingress.key() : tenant(ingress).tooLarge,
                                warnings.getOrDefault(ingress, List.of()))));
    }

    private Tenant tenant(Ingress ingress) {
        return tenants.computeIfAbsent(isShared ? "" : ingress.namespace(), unused -> new Tenant(tenants.size()));
    }

    private Stream<Entry> entries(Ingress ingress) {
        return ingress.paths(host).stream()
                .map(path -> new Entry(ingress, tenant(ingress).usesRegex ? path.asRegex() : path));
    }

    private void addCertificate(Ingress ingress) {
        String secret = ingress.secret(host);
        boolean isOwner = tenant(ingress).position == 0;
        ownerHasTls |= isOwner && secret != null;
        if (secret == null || secret.isEmpty()) {
            return;
        }
        if (!isOwner) {
            warn(ingress, "its certificate for " + host + " is ignored, because another namespace had this host first");
        } else if (withCertificate == null) {
            withCertificate = ingress;
        } else if (!secret.equals(withCertificate.secret(host))) {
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
        rivals.add(entry);
        served.add(entry);
        if (path.type() == IngressPath.Type.REGEX) {
            tenant(entry.ingress()).longest.merge(path.start(), path.text().length(), Math::max);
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
        boolean isLast = host.isEmpty() && entry.path().type() == IngressPath.Type.DEFAULT;
        return tenant(entry.ingress()).position + (isLast && tenants.size() > 1 ? LAST_POSITION / 2 : 0);
    }

    private void warnOfHiddenPaths() {
        Map<Entry, Integer> enclosing = Seniority.inherited(served.stream()
                .map(entry -> new Seniority(entry, entry.path().scope(startLength(entry)), position(entry)))
                .toList());
        for (Entry entry : served) {
            if (enclosing.getOrDefault(entry, LAST_POSITION) < tenant(entry.ingress()).position) {
                warn(
                        entry.ingress(),
                        entry.path().describe() + " gets no request that an earlier namespace on this host matches"
                                + " (to share a host, list both namespaces in kubernetes.ingress.hosts)");
            }
        }
    }

    private long rank(Entry entry, int position) {
        long seniority = Math.max(0, LAST_POSITION - position);
        long specificity = 2L * startLength(entry) + (entry.path().type() == IngressPath.Type.EXACT ? 1 : 0);
        return (seniority << 24) | (specificity << 12) | entry.path().text().length();
    }

    /** How much of the literal start counts. The longer expression wins, so none may rank above a longer one that overlaps it. */
    private int startLength(Entry entry) {
        IngressPath path = entry.path();
        Tenant tenant = tenant(entry.ingress());
        String start = path.start();
        int length = path.type() == IngressPath.Type.REGEX ? 1 : start.length();
        while (length < start.length()
                && tenant.longest.getOrDefault(start.substring(0, length), 0)
                        < path.text().length()) {
            length++;
        }
        return length;
    }

    private void warn(Ingress ingress, String text) {
        warnings.computeIfAbsent(ingress, unused -> new ArrayList<>()).add(text);
    }
}
