package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Chain;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Validity;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One listener's {@link HostCertificate}s, ready for handshakes. Hosts with the same pair share a context. Immutable. */
@NullMarked
final class HostContexts {
    static final HostContexts NONE = new HostContexts(List.of(), List.of());

    /** The pattern of a certificate without a host. */
    static final String ANY = "*";

    private static final Logger LOG = LoggerFactory.getLogger(HostContexts.class);

    private record Origin(String pattern, String source) {
        Origin(HostCertificate certificate) {
            this(certificate.pattern(), certificate.source());
        }
    }

    private final List<HostCertificate> certificates;

    /** What may stay active in the next list: the current certificates, then those that they have not replaced yet. */
    private final List<HostCertificate> keepable;

    private final Map<String, List<ServerContext>> byPattern = new HashMap<>();
    private final Set<String> noWildcard = new HashSet<>();

    /** By pattern, the valid certificates that were replaced by invalid ones. They are served until those are valid. */
    private final Map<String, List<ServerContext>> replaced = new HashMap<>();

    /** Null for a pair that has failed, so that it is tried and logged once. */
    private final Map<KeyedChain, @Nullable ServerContext> byPair = new HashMap<>();

    private HostContexts(List<HostCertificate> certificates, List<HostCertificate> keepable) {
        this.certificates = certificates;
        this.keepable = new ArrayList<>(keepable);
    }

    /** One that serves nothing, and whose {@link #next} may have another listener context. */
    HostContexts withoutContexts() {
        return new HostContexts(List.of(), keepable);
    }

    /** The contexts for another list, with the same listener context. Those of unchanged pairs are reused. */
    HostContexts next(List<HostCertificate> wanted, ListenerContext listener, Instant now) {
        if (wanted.equals(certificates)) {
            return this;
        }
        Map<Origin, HostCertificate> valid = new HashMap<>();
        keepable.stream()
                .filter(old ->
                        old.key() != null && Validity.of(old.chain().getFirst()).includes(now))
                .forEach(old -> valid.putIfAbsent(new Origin(old), old));
        HostContexts next = new HostContexts(wanted, wanted);
        for (HostCertificate certificate : wanted) {
            if (certificate.key() == null) {
                next.noWildcard.add(certificate.pattern());
                continue;
            }
            ServerContext context = next.add(next.byPattern, certificate, this, listener);
            HostCertificate old =
                    context == null || context.isValidAt(now) ? null : valid.remove(new Origin(certificate));
            if (old != null) {
                next.keepable.add(old);
                next.add(next.replaced, old, this, listener);
                if (!keepable.contains(certificate)) {
                    LOG.warn(
                            "{}: the new certificate for {} is expired or not valid yet; the old one stays active",
                            certificate.source(),
                            certificate.pattern());
                }
            }
        }
        return next;
    }

    /** Adds a certificate to one of the maps by pattern, and returns its context; null if it cannot be used. */
    private @Nullable ServerContext add(
            Map<String, List<ServerContext>> to,
            HostCertificate certificate,
            HostContexts before,
            ListenerContext listener) {
        KeyedChain pair = new KeyedChain(certificate.chain(), Objects.requireNonNull(certificate.key()));
        if (!byPair.containsKey(pair)) {
            byPair.put(pair, before.byPair.containsKey(pair) ? before.byPair.get(pair) : create(certificate, listener));
        }
        ServerContext context = byPair.get(pair);
        if (context != null) {
            to.computeIfAbsent(certificate.pattern(), unused -> new ArrayList<>(1))
                    .add(context);
        }
        return context;
    }

    /** All certificates of a pattern, the current ones first. */
    List<ServerContext> candidates(String pattern) {
        List<ServerContext> current = byPattern.getOrDefault(pattern, List.of());
        List<ServerContext> old = replaced.get(pattern);
        return old == null
                ? current
                : Stream.concat(current.stream(), old.stream()).toList();
    }

    /** The next wider wildcard over a name or a wildcard; null if there is none, or none may serve it. */
    @Nullable
    String wider(String pattern) {
        int dot = pattern.indexOf('.', pattern.startsWith("*.") ? 2 : 0);
        return dot <= 0 || byPattern.isEmpty() || noWildcard.contains(pattern) ? null : "*" + pattern.substring(dot);
    }

    private static @Nullable ServerContext create(HostCertificate certificate, ListenerContext listener) {
        List<X509Certificate> chain = certificate.chain();
        try {
            Identity identity = new Identity(chain, certificate.key(), Chain.names(chain.get(0)));
            return new ServerContext(identity, listener);
        } catch (SSLException | RuntimeException e) {
            LOG.error("cannot use {}: {}", certificate, e.getMessage());
            return null;
        }
    }

    List<HostCertificate> certificates() {
        return certificates;
    }

    Set<String> patterns() {
        return Collections.unmodifiableSet(byPattern.keySet());
    }

    /** Until the first certificate in the chains of a pattern expires; NaN if it has none. */
    double secondsLeft(String pattern) {
        long nowMillis = WallClock.source().millis();
        return byPattern.getOrDefault(pattern, List.of()).stream()
                .flatMap(context -> context.identity().chain().stream())
                .mapToLong(certificate -> (certificate.getNotAfter().toInstant().toEpochMilli() - nowMillis) / 1000)
                .asDoubleStream()
                .min()
                .orElse(Double.NaN);
    }

    @Nullable
    ServerContext exact(String name, Set<EcCurve> ecdsa) {
        return best(name, name, ecdsa);
    }

    /** That of the longest wildcard over the name. */
    @Nullable
    ServerContext wildcard(String name, Set<EcCurve> ecdsa) {
        for (String pattern = wider(name); pattern != null; pattern = wider(pattern)) {
            ServerContext found = best(pattern, name, ecdsa);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    /** That without a host. */
    @Nullable
    ServerContext fallback(@Nullable String name, Set<EcCurve> ecdsa) {
        return best(ANY, name == null ? "" : name, ecdsa);
    }

    private @Nullable ServerContext best(String pattern, String name, Set<EcCurve> ecdsa) {
        List<ServerContext> candidates = byPattern.get(pattern);
        if (candidates == null) {
            return null;
        }
        ServerContext best = candidates.get(0);
        for (int i = 1; i < candidates.size(); i++) {
            if (rank(candidates.get(i).identity(), name, ecdsa) > rank(best.identity(), name, ecdsa)) {
                best = candidates.get(i);
            }
        }
        return best;
    }

    /** In order of importance: valid for the name, a key that the client supports, the exact name, ECDSA. */
    private static int rank(Identity identity, String name, Set<EcCurve> ecdsa) {
        boolean exact = identity.names().contains(name);
        boolean valid = exact || identity.names().contains(ManagedContexts.wildcardOf(name));
        EcCurve curve = identity.curveOrNull();
        boolean supported = curve == null || ecdsa.contains(curve);
        return (valid ? 8 : 0) + (supported ? 4 : 0) + (exact ? 2 : 0) + (curve != null ? 1 : 0);
    }
}
