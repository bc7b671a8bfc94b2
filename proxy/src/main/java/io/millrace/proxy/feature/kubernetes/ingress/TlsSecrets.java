package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import io.millrace.proxy.net.tls.keys.Chain;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The Secrets in the {@code tls} of one Ingress. */
@NullMarked
final class TlsSecrets {

    /** For each host of the Ingress, the first of its Secrets whose certificate covers it. A renewal stops at this step. */
    private record Covering(Ingress ingress) implements Inputs.Query<Map<String, String>> {
        @Override
        public Map<String, String> compute(Inputs inputs) {
            Map<String, String> found = new HashMap<>();
            for (String name : ingress.secrets.names) {
                try {
                    var secret = new ObjectKey(ObjectKind.SECRET, ingress.namespace(), name);
                    Set<String> covered = Chain.names(References.certificate(inputs, ingress.key(), secret)
                            .chain()
                            .leaf());
                    ingress.pathsByHost.keySet().stream()
                            .filter(host -> covered.contains(host) || covered.contains(wildcard(host)))
                            .forEach(host -> found.putIfAbsent(host, name));
                } catch (UnresolvedException e) {
                    // It covers nothing. The hosts that it is listed for report it.
                }
            }
            return found;
        }
    }

    private static final int MAX_SEARCHED = 32;

    /** The host or the name is empty where the entry has none. */
    private final Map<String, String> byHost = new HashMap<>();

    private final List<String> names;

    TlsSecrets(JsonNode tls) {
        for (JsonNode entry : tls) {
            String secret = entry.path("secretName").asString("");
            entry.path("hosts").forEach(host -> byHost.putIfAbsent(host.asString(""), secret));
            if (entry.path("hosts").isEmpty()) {
                byHost.putIfAbsent("", secret);
            }
        }
        names = tls.findValuesAsString("secretName").stream()
                .distinct()
                .limit(MAX_SEARCHED)
                .toList();
    }

    /** The name of the Secret for a host: empty for the default certificate, and null without TLS. */
    @Nullable
    String of(Inputs inputs, Ingress ingress, String host) {
        if (host.isEmpty() || byHost.isEmpty()) {
            return null;
        }
        String listed = byHost.getOrDefault(host, byHost.get(wildcard(host)));
        String secret =
                listed != null ? listed : inputs.get(new Covering(ingress)).getOrDefault(host, byHost.get(""));
        HostAliases.Origin origin = ingress.aliases.origins().get(host);
        return secret == null && origin != null && !origin.redirects() ? of(inputs, ingress, origin.host()) : secret;
    }

    static String wildcard(String host) {
        return "*" + host.substring(Math.max(0, host.indexOf('.')));
    }
}
