package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.hello.EcCurve;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The search for a valid certificate when a client's first choice is expired or not valid yet. It follows the order of
 * the first choice: exact names before wildcards, and ACME before files before host certificates.
 *
 * @param ecdsa the curves on which the client supports ECDSA
 */
@NullMarked
record ValidChoice(
        ManagedContexts managed, NameChoice<ServerContext> files, HostContexts hosts, Set<EcCurve> ecdsa, Instant now) {

    /**
     * A valid certificate for the client's name, or else {@code chosen}. A default certificate is only replaced by one
     * for its own names, so that a placeholder reveals no other site.
     */
    ServerContext insteadOf(ServerContext chosen, @Nullable String name) {
        ServerContext found = name == null ? null : named(name);
        if (found != null) {
            return found;
        }
        if (name == null || !chosen.isFor(name)) {
            for (String own : chosen.identity().names()) {
                ServerContext renewal = named(own);
                if (renewal != null) {
                    return renewal;
                }
            }
        }
        return chosen;
    }

    /** Null if no valid certificate fits the name and the client. */
    private @Nullable ServerContext named(String name) {
        String wildcard = ManagedContexts.wildcardOf(name);
        ServerContext found = configured(name, name);
        found = found != null ? found : first(hosts.candidates(name), name);
        found = found != null ? found : configured(wildcard, name);
        for (String pattern = hosts.wider(name); found == null && pattern != null; pattern = hosts.wider(pattern)) {
            found = first(hosts.candidates(pattern), name);
        }
        return found != null ? found : first(hosts.candidates(HostContexts.ANY), name);
    }

    private @Nullable ServerContext configured(String pattern, String name) {
        ServerContext own = managed.get(pattern);
        return own != null && fits(own, name) ? own : first(files.candidates(pattern), name);
    }

    /** The first that fits, with ECDSA before RSA. */
    private @Nullable ServerContext first(List<ServerContext> candidates, String name) {
        ServerContext rsa = null;
        for (ServerContext candidate : candidates) {
            if (fits(candidate, name)) {
                if (candidate.identity().curveOrNull() != null) {
                    return candidate;
                }
                rsa = rsa == null ? candidate : rsa;
            }
        }
        return rsa;
    }

    private boolean fits(ServerContext context, String name) {
        EcCurve curve = context.identity().curveOrNull();
        return context.isValidAt(now) && (curve == null || ecdsa.contains(curve)) && context.isFor(name);
    }
}
