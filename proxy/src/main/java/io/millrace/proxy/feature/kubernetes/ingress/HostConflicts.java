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

/** Divides one host between its Ingresses. The namespace of the oldest one owns the host and its certificate. */
@NullMarked
final class HostConflicts {

    record Resolve(String host) implements Inputs.Query<Map<Ingress, HostShare>> {
        @Override
        public Map<Ingress, HostShare> compute(Inputs inputs) {
            return new HostConflicts(host).resolve(inputs.get(new ServedIngresses.OnHost(host)));
        }
    }

    /** What the Ingresses of one namespace have in common on the host. */
    private static final class Tenant {
        final int position;
        boolean usesRegex;

        @Nullable
        ObjectKey tooLarge;

        /** The length of the longest expression with each literal start. */
        final Map<String, Integer> longest = new HashMap<>();

        Tenant(int position) {
            this.position = position;
        }
    }

    private final String host;
    private final Map<String, Tenant> tenants = new HashMap<>();
    private final Map<String, List<Entry>> byPlace = new HashMap<>();
    private final List<Entry> served = new ArrayList<>();
    private final Map<Entry, Entry> canaries = new HashMap<>();

    /** A path of another type keeps the requests that its rival does not match, because it may guard them. */
    private final Map<Entry, Entry> olderRivals = new HashMap<>();

    private final Map<Ingress, List<String>> warnings = new HashMap<>();
    private @Nullable Ingress withCertificate;
    private boolean ownerHasTls;

    private HostConflicts(String host) {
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

        Map<Ingress, List<Claim>> claims = new HashMap<>();
        for (Entry entry : served) {
            Claim claim = new Claim(entry, canaries.get(entry), rank(entry));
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
        return tenants.computeIfAbsent(ingress.namespace(), unused -> new Tenant(tenants.size()));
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
            warn(
                    ingress,
                    "its certificate for " + host
                            + " is ignored, because an older Ingress of another namespace has this host");
        } else if (withCertificate == null) {
            withCertificate = ingress;
        } else if (!secret.equals(withCertificate.secret(host))) {
            warn(ingress, "its certificate for " + host + " is ignored, because " + withCertificate.key() + " has one");
        }
    }

    private void addPath(Entry entry) {
        IngressPath path = entry.path();
        List<Entry> rivals = byPlace.computeIfAbsent(path.place(), unused -> new ArrayList<>());
        for (Entry rival : rivals) {
            boolean isOwn = sameNamespace(rival, entry);
            if (!isOwn || sameRequests(rival.path(), path)) {
                warn(
                        entry.ingress(),
                        path.describe() + " is ignored, because "
                                + (isOwn ? rival.ingress().key() : "an Ingress of another namespace")
                                + " had it first");
                if (sameRequests(rival.path(), path)) {
                    return;
                }
                olderRivals.putIfAbsent(entry, rival);
            }
        }
        rivals.add(entry);
        served.add(entry);
        if (path.type() == IngressPath.Type.REGEX) {
            tenant(entry.ingress()).longest.merge(path.start(), path.text().length(), Math::max);
        }
    }

    private void addCanary(Entry canary) {
        Entry main = byPlace.getOrDefault(canary.path().place(), List.of()).stream()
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

    /**
     * Orders by the literal start, so that a padded expression takes no more from other namespaces than a plain path
     * could. Within a namespace the longer expression wins, so none may rank above a longer one that overlaps it.
     */
    private long rank(Entry entry) {
        IngressPath path = entry.path();
        Tenant tenant = tenant(entry.ingress());
        String start = path.start();
        int length = path.type() == IngressPath.Type.REGEX ? 1 : start.length();
        while (length < start.length()
                && tenant.longest.getOrDefault(start.substring(0, length), 0)
                        < path.text().length()) {
            length++;
        }
        long specificity = 2L * length + (path.type() == IngressPath.Type.EXACT ? 1 : 0);
        long seniority = Math.max(0, 0xffff - tenant.position);
        long rank = (specificity << 32) | (seniority << 16) | path.text().length();
        Entry rival = olderRivals.get(entry);
        return rival == null ? rank : Math.min(rank, rank(rival) - 1);
    }

    private void warn(Ingress ingress, String text) {
        warnings.computeIfAbsent(ingress, unused -> new ArrayList<>()).add(text);
    }
}
