package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A namespace's claim to a host on the Ingress listeners.
 *
 * @param host a name, a wildcard, or empty for rules without a host
 */
@NullMarked
public record HostClaim(Kind kind, String host, String namespace) {
    public enum Kind {
        INGRESS(""),
        /** Of an HTTPRoute or a GRPCRoute. */
        ROUTE("route:"),
        /** Of a Gateway's HTTPS listener. */
        CERTIFICATE("certificate:");

        private final String prefix;

        Kind(String prefix) {
            this.prefix = prefix;
        }
    }

    /**
     * An object that makes a claim.
     *
     * @param listener where a route or certificate is served; empty for an Ingress, which is on all
     * @param isSolver whether it only serves cert-manager's challenges on the host
     * @param isOriginal whether it is known to have made the claim since its creation
     */
    public record Use(HostClaim claim, ApiObject object, String listener, boolean isSolver, boolean isOriginal) {}

    public static HostClaim ofIngress(String host, String namespace) {
        return new HostClaim(Kind.INGRESS, host, namespace);
    }

    /** Reads a line of the {@link HostRecord} that has a slash. */
    static HostClaim parse(String line) {
        Kind kind = line.startsWith(Kind.ROUTE.prefix)
                ? Kind.ROUTE
                : line.startsWith(Kind.CERTIFICATE.prefix) ? Kind.CERTIFICATE : Kind.INGRESS;
        int slash = line.indexOf('/');
        return new HostClaim(kind, line.substring(slash + 1), line.substring(kind.prefix.length(), slash));
    }

    String line() {
        return kind.prefix + namespace + "/" + host + "\n";
    }

    public boolean isIngress() {
        return kind == Kind.INGRESS;
    }

    /** The host and all that cover it, most specific first. The last is the empty one. */
    public static List<String> patternsOf(String host) {
        List<String> patterns = new ArrayList<>(List.of(host));
        if (!host.isEmpty()) {
            for (int dot = host.indexOf('.', host.startsWith("*") ? 2 : 0);
                    dot >= 0;
                    dot = host.indexOf('.', dot + 1)) {
                patterns.add("*" + host.substring(dot));
            }
            patterns.add("");
        }
        return patterns;
    }

    public static boolean isWide(String host) {
        return host.isEmpty() || host.startsWith("*");
    }
}
