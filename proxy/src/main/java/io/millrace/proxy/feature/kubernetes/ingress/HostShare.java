package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What one Ingress gets of one host.
 *
 * @param claims the paths that it serves, or of which it is the canary
 * @param isOldest if so, it responds to the requests that match no path
 * @param isOwner whether it has the tenant of the oldest
 * @param secret with the host's certificate; empty unless this Ingress supplies it
 * @param problem why its tenant must not serve this host; null if it may
 */
@NullMarked
record HostShare(
        String host,
        List<Claim> claims,
        boolean isOldest,
        boolean isOwner,
        boolean hasTls,
        String secret,
        @Nullable String problem,
        List<String> warnings) {

    /** A path with its Ingress. */
    record Entry(Ingress ingress, IngressPath path) {}

    /**
     * A path that is served, with its rank within its tier.
     *
     * @param serverSnippet that of all Ingresses of its tenant on the host
     * @param usesRegex whether ingress-nginx reads the host's paths as expressions
     * @param clientAuth the rule of its tenant for client certificates on the host
     */
    record Claim(
            Entry main,
            @Nullable Entry canary,
            Tier tier,
            long rank,
            Snippet serverSnippet,
            boolean usesRegex,
            @Nullable ClientAuth clientAuth) {

        /** Whether it has no backend, and only brings unmatched requests to the guards of the host. */
        boolean isRest() {
            return (serverSnippet.mayGuard() || clientAuth != null)
                    && main.path().equals(IngressPath.rest(main.path().host()));
        }

        /** cert-manager can add its path to the application's own Ingress, and the CA has no credentials. */
        Annotations annotations() {
            return main.path().isSolver() || isRest()
                    ? Annotations.NONE
                    : main.ingress().annotations.withDefaults(serverSnippet.settings());
        }

        /** The server-snippet that applies to it. */
        Snippet ofHost() {
            return main.path().isSolver() ? Snippet.NONE : serverSnippet;
        }
    }

    /** A change of another Ingress on the host stops at this step, unless it affects this one. */
    record Find(Ingress ingress, String host) implements Inputs.Query<HostShare> {
        @Override
        public HostShare compute(Inputs inputs) {
            HostShare share = inputs.get(new HostConflicts.Resolve(host)).get(ingress);
            if (share != null) {
                return share;
            }
            String warning = "its rules for " + host + " are ignored, because a wildcard or a Gateway route of another"
                    + " namespace has this host (to allow them, list the host in kubernetes.ingress.hosts)";
            return new HostShare(host, List.of(), false, false, false, "", null, List.of(warning));
        }
    }
}
