package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.loop.WallClock;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificates that a node gets at run time, each for one name, and its TLS-ALPN-01 challenges (RFC 8737). Every
 * listener has the certificates of its {@code tls.acme} names, also a listener that a reload is still preparing.
 *
 * <p>Threading: any thread but a worker, except for {@link #challenge}.
 */
@NullMarked
public final class ManagedCertificates {
    static final List<String> CHALLENGE_PROTOCOLS = List.of("acme-tls/1");

    private static final Logger LOG = LoggerFactory.getLogger(ManagedCertificates.class);

    private final Map<String, KeyedChain> byName = new ConcurrentHashMap<>();
    private final Set<ServerTls> attached = new LinkedHashSet<>();
    private volatile Map<String, ServerTls> active = Map.of();
    private volatile Map<String, ServerContext> challenges = Map.of();

    /** Gives listeners their certificates from now on, beside the active ones. */
    public synchronized void attach(Collection<ServerTls> listeners) {
        for (ServerTls listener : listeners) {
            if (attached.add(listener)) {
                listener.answerChallengesOf(this);
                listener.plan().config().managed().names().forEach(name -> update(listener, name));
            }
        }
    }

    /** Makes these attached listeners the active ones, and forgets all others. */
    public synchronized void activate(Map<String, ServerTls> listeners) {
        attached.retainAll(new HashSet<>(listeners.values()));
        active = listeners;
    }

    /** The TLS of the active listeners, by their names. */
    public Map<String, ServerTls> listeners() {
        return active;
    }

    /** The names for which any listener wants a certificate. */
    public synchronized Set<String> wanted() {
        Set<String> names = new LinkedHashSet<>();
        attached.forEach(listener -> names.addAll(listener.managedNames()));
        return names;
    }

    /** What is served for a name; null for nothing yet. */
    public @Nullable X509Certificate certificate(String name) {
        KeyedChain served = byName.get(name);
        return served == null ? null : served.leaf();
    }

    /** Serves a certificate to new connections; null removes it. */
    public synchronized void put(String name, @Nullable KeyedChain certificate) {
        byName.compute(name, (unused, old) -> certificate);
        attached.stream()
                .filter(listener -> listener.plan().config().managed().names().contains(name))
                .forEach(listener -> {
                    // A certificate that was just issued may begin after the listener's last look at the clock.
                    listener.advance(WallClock.source().instant());
                    update(listener, name);
                });
    }

    private void update(ServerTls listener, String name) {
        try {
            listener.manage(name, byName.get(name));
        } catch (SSLException e) {
            LOG.error("cannot use the certificate for {}: {}", name, e.getMessage());
        }
    }

    /** Answers these challenges, by server name, on all listeners that end TLS. */
    public void answer(Map<String, KeyedChain> next) throws SSLException {
        Map<String, ServerContext> contexts = new HashMap<>();
        ServerTls.Plan any =
                active.values().stream().map(ServerTls::plan).findAny().orElse(null);
        if (any != null) {
            var listener =
                    new ListenerContext(new ServerTls.Plan(any.config(), CHALLENGE_PROTOCOLS, any.provider()), null);
            for (Map.Entry<String, KeyedChain> each : next.entrySet()) {
                contexts.put(each.getKey(), each.getValue().newContext(each.getKey(), listener));
            }
        }
        challenges = contexts;
    }

    @Nullable
    ServerContext challenge(String serverName) {
        return challenges.get(serverName);
    }
}
