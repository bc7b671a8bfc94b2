package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.net.tls.KeyedChain;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Collects the certificates of the listeners, and keeps those of other namespaces off reserved hosts. */
@NullMarked
final class ListenerCertificates {

    private record Place(String listener, String pattern) {}

    private final KubernetesConfig.IngressConfig settings;
    private final Map<String, List<HostCertificate>> byListener = new HashMap<>();

    /** The namespaces that have a certificate there. */
    private final Map<Place, Set<String>> suppliers = new HashMap<>();

    private @Nullable KeyedChain byDefault;

    ListenerCertificates(KubernetesConfig.IngressConfig settings) {
        this.settings = settings;
    }

    void setDefault(KeyedChain chain) {
        byDefault = chain;
        settings.listeners().keySet().forEach(listener -> append(listener, certificate(null, chain)));
    }

    void add(Contribution contribution) {
        for (Contribution.ListenerCertificate each : contribution.certificates()) {
            HostCertificate certificate = certificate(each.host(), each.chain());
            append(each.listener(), certificate);
            if (each.chain() != null && !settings.hosts().isEmpty()) {
                suppliers
                        .computeIfAbsent(new Place(each.listener(), certificate.pattern()), unused -> new HashSet<>())
                        .add(contribution.object().key().namespace());
            }
        }
    }

    private void append(String listener, HostCertificate certificate) {
        byListener.computeIfAbsent(listener, unused -> new ArrayList<>()).add(certificate);
    }

    List<HostCertificate> of(String listener) {
        List<HostCertificate> all = new ArrayList<>(byListener.getOrDefault(listener, List.of()));
        if (settings.listeners().containsKey(listener)) {
            for (String host : settings.hosts().keySet()) {
                String next = Stream.concat(Stream.of(host), KubernetesConfig.wildcardsOver(host).stream())
                        .filter(pattern -> suppliers.containsKey(new Place(listener, pattern)))
                        .findFirst()
                        .orElse("*");
                if (isForeign(new Place(listener, next), host)) {
                    // A Gateway's certificate without a host would compete with the default one.
                    all.add(certificate(host, isForeign(new Place(listener, "*"), host) ? byDefault : null));
                }
            }
        }
        return all;
    }

    private boolean isForeign(Place place, String host) {
        return suppliers.getOrDefault(place, Set.of()).stream()
                .anyMatch(namespace -> !settings.allows(host, namespace));
    }

    private static HostCertificate certificate(@Nullable String host, @Nullable KeyedChain chain) {
        return chain == null
                ? HostCertificate.noWildcard(Objects.requireNonNull(host))
                : new HostCertificate(host, chain.chain(), chain.key());
    }
}
