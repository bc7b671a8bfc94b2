package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Collects the hosts whose handshakes ask for a client certificate. A guarded route on any other responds 421. */
@NullMarked
public final class ClientAuthHosts {
    private final HostOwners owners;
    private final Map<String, Map<String, List<X509Certificate>>> byListener = new HashMap<>();

    public ClientAuthHosts(HostOwners owners) {
        this.owners = owners;
    }

    /** Returns a warning for each host whose handshakes belong to another namespace. */
    public List<String> add(Contribution contribution) {
        List<String> warnings = new ArrayList<>();
        for (Contribution.RankedRoute each : contribution.routes()) {
            ClientAuthGuard guard = each.route().policies().of(ClientAuthGuard.TYPE);
            if (guard == null) {
                continue;
            }
            String host = each.tier().host();
            var claim = HostClaim.ofIngress(host, contribution.object().key().namespace());
            if (owners.mayCertify(claim, host, each.listener())) {
                byListener
                        .computeIfAbsent(each.listener(), unused -> new HashMap<>())
                        .put(host, guard.cas().certificates());
            } else {
                warnings.add("it cannot ask for client certificates on " + host
                        + ", because another namespace had this host first");
            }
        }
        return warnings;
    }

    /** A name with rules of its own does not follow the wildcard over it. */
    public Map<String, List<X509Certificate>> of(ListenerConfig listener) {
        Map<String, List<X509Certificate>> asking = byListener.getOrDefault(listener.name(), Map.of());
        Map<String, List<X509Certificate>> all = new HashMap<>(asking);
        if (asking.keySet().stream().anyMatch(HostClaim::isWide)) {
            owners.hosts().stream()
                    .filter(host -> !HostClaim.isWide(host) && asking.containsKey(TlsSecrets.wildcard(host)))
                    .filter(host ->
                            owners.on(host).stream().anyMatch(claim -> claim.kind() != HostClaim.Kind.CERTIFICATE))
                    .forEach(host -> all.putIfAbsent(host, List.of()));
        }
        return all;
    }
}
