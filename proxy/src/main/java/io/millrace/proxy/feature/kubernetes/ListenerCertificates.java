package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.feature.kubernetes.model.References;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Collects the certificates of the listeners, and gives each host only those that {@link HostOwners} allows. */
@NullMarked
final class ListenerCertificates {
    /** The supplier is null for the operator's default certificate. */
    private record Offer(@Nullable HostClaim supplier, References.Certificate certificate) {}

    private final KubernetesConfig.IngressConfig settings;
    private final HostOwners owners;

    /** By listener and host. */
    private final Map<String, Map<String, List<Offer>>> offers = new HashMap<>();

    ListenerCertificates(KubernetesConfig.IngressConfig settings, HostOwners owners) {
        this.settings = settings;
        this.owners = owners;
    }

    void setDefault(References.Certificate certificate) {
        settings.listeners().keySet().forEach(listener -> append(listener, "", new Offer(null, certificate)));
    }

    /** Returns a warning for each certificate that is left out or outdated. */
    List<String> add(Contribution contribution) {
        List<String> warnings = new ArrayList<>();
        for (Contribution.ListenerCertificate each : contribution.certificates()) {
            ObjectKey key = contribution.object().key();
            var supplier = new HostClaim(
                    key.kind() == ObjectKind.INGRESS ? HostClaim.Kind.INGRESS : HostClaim.Kind.CERTIFICATE,
                    each.host(),
                    key.namespace());
            if (each.host().isEmpty()
                    || !settings.listeners().containsKey(each.listener())
                    || owners.mayCertify(supplier, each.host(), each.listener())) {
                append(each.listener(), each.host(), new Offer(supplier, each.certificate()));
                if (!each.certificate().warning().isEmpty()) {
                    warnings.add(each.certificate().warning());
                }
            } else {
                warnings.add("its certificate for " + each.host()
                        + " is ignored, because another namespace had this host first");
            }
        }
        return warnings;
    }

    private void append(String listener, String host, Offer offer) {
        offers.computeIfAbsent(listener, unused -> new LinkedHashMap<>())
                .computeIfAbsent(host, unused -> new ArrayList<>(1))
                .add(offer);
    }

    List<HostCertificate> of(ListenerConfig listener) {
        Map<String, List<Offer>> byHost = offers.getOrDefault(listener.name(), Map.of());
        Map<String, List<Offer>> pinned = new LinkedHashMap<>();
        if (listener.tls() != null
                && settings.listeners().containsKey(listener.name())
                && byHost.entrySet().stream()
                        .anyMatch(each -> HostClaim.isWide(each.getKey())
                                && each.getValue().stream().anyMatch(offer -> offer.supplier() != null))) {
            // Wider hosts go first, because what is pinned for them hides other certificates from narrower ones.
            Stream.concat(settings.hosts().keySet().stream(), owners.hosts().stream())
                    .filter(host -> !host.isEmpty() && !host.equals("*") && !byHost.containsKey(host))
                    .distinct()
                    .sorted(Comparator.comparingInt(host -> HostClaim.isWide(host) ? host.length() : Integer.MAX_VALUE))
                    .forEachOrdered(host -> pin(host, listener, byHost, pinned));
        }
        List<HostCertificate> all = new ArrayList<>();
        Stream.of(byHost, pinned)
                .forEach(each -> each.forEach((host, own) -> {
                    if (own.isEmpty()) {
                        all.add(HostCertificate.noWildcard(host));
                    }
                    own.forEach(offer -> all.add(new HostCertificate(
                            host.isEmpty() ? null : host,
                            offer.certificate().source(),
                            offer.certificate().chain().chain(),
                            offer.certificate().chain().key())));
                }));
        return all;
    }

    /** Gives a host the nearest allowed certificates as its own, if a handshake could otherwise choose another. */
    private void pin(
            String host, ListenerConfig listener, Map<String, List<Offer>> byHost, Map<String, List<Offer>> pinned) {
        boolean isHidden = false;
        for (String pattern : HostClaim.patternsOf(host)) {
            List<Offer> found = byHost.getOrDefault(pattern, List.of());
            List<Offer> allowed = found.stream()
                    .filter(offer ->
                            offer.supplier() == null || owners.mayCertify(offer.supplier(), host, listener.name()))
                    .toList();
            boolean hasForeign = allowed.size() < found.size();
            isHidden |= hasForeign || pinned.containsKey(pattern);
            if (!allowed.isEmpty() || pattern.isEmpty()) {
                // A pinned certificate would go before the listener's own, which one without a host must not.
                boolean fallsBack = pattern.isEmpty()
                        && (!hasForeign
                                || !listener.tls().certificates().isEmpty()
                                || !listener.tls().managed().names().isEmpty());
                if (isHidden) {
                    pinned.put(host, fallsBack ? List.of() : allowed);
                }
                return;
            }
        }
    }
}
