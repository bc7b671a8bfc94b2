package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.config.tls.UnknownNames;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.tls.hello.ClientHello;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Lifetime;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.Trust;
import io.netty.buffer.ByteBufAllocator;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * TLS of one listener, as of one configuration: certificates, protocols, whom it trusts, and the keys of its tickets.
 *
 * <p>Threading: {@link #newEngine} and questions any; {@link #reread} and {@link #rotateTickets} one thread at a time. The files may be
 * read again while it is in use: engines that were made before keep what they began with.
 *
 * <p>Limits: a ticket is of no use with another listener, nor after the rules for clients' certificates have changed: whoever comes
 * back by a ticket was judged by the rules in force.
 */
public final class ServerTls {

    private final Plan plan;
    private volatile ServerMaterial material;
    private volatile ListenerTickets tickets;
    private final ManagedContexts managed;
    private volatile HostContexts hosts = HostContexts.NONE;
    private volatile CertificateRequests requests = CertificateRequests.NONE;

    /** The time by which certificates are chosen. {@link #advance} sets it, so that no handshake reads the clock. */
    private volatile Instant time;

    private final Instant heldUntil;

    private volatile ManagedCertificates challenges;

    /** Null until a QUIC client arrives. */
    private volatile QuicContext quic;

    /**
     * What a listener's TLS is made from.
     *
     * @param config loses its host certificates, which change without a new plan: see {@link #serve}
     * @param protocols of ALPN, the preferred first; empty for none
     */
    public record Plan(TlsConfig config, List<String> protocols, Provider provider) {
        public Plan {
            config = config.withHosts(List.of(), Map.of());
            protocols = List.copyOf(protocols);
        }
    }

    private ServerTls(Plan plan, ServerMaterial material, ListenerTickets tickets, Loading loading) {
        this.plan = plan;
        this.material = material;
        this.tickets = tickets;
        this.managed = new ManagedContexts(plan.config().managed());
        this.time = loading.now();
        this.heldUntil = loading.heldUntil();
    }

    /**
     * Reads the files; null when they cannot be used, and then {@code loading} has problems.
     *
     * @param beforeOrNull the same listener's as of the configuration before, whose tickets stay good where the rules for clients'
     *     certificates have not changed
     */
    public static ServerTls loadOrNull(Plan plan, ServerTls beforeOrNull, long nowNanos, Loading loading) {
        ServerMaterial material =
                ServerMaterial.loadOrNull(plan, beforeOrNull == null ? null : beforeOrNull.material, loading);
        if (material == null) {
            return null;
        }
        ListenerTickets before = beforeOrNull == null ? null : beforeOrNull.tickets;
        ServerTls made = new ServerTls(
                plan, material, ListenerTickets.of(plan.config(), material.trustOrNull(), before, nowNanos), loading);
        if (beforeOrNull != null) {
            made.hosts = beforeOrNull.hosts.withoutContexts();
        }
        made.spreadTickets();
        return made;
    }

    /**
     * Reads and checks the files as {@link #loadOrNull} does, for a configuration that is not put to use.
     *
     * @param activeOrNull the same listener's, which stays as it is; its unchanged certificates are not checked again
     */
    public static ServerTls trialOrNull(Plan plan, ServerTls activeOrNull, Loading loading) {
        ServerMaterial material =
                ServerMaterial.trialOrNull(plan, activeOrNull == null ? null : activeOrNull.material, loading);
        return material == null ? null : new ServerTls(plan, material, null, loading);
    }

    /** Writes the ticket keys for a successor process, with the rules under which the tickets' clients were admitted. */
    public void writeTicketKeys(DataOutput out) throws IOException {
        ListenerTickets own = tickets;
        out.writeBoolean(own != null);
        if (own != null) {
            own.write(out);
        }
    }

    /** Takes the keys of {@link #writeTicketKeys}, unless the rules for client certificates have changed. */
    public synchronized void inheritTicketKeys(DataInputStream in) throws IOException {
        if (tickets != null && in.readBoolean() && tickets.inherit(in)) {
            spreadTickets();
        }
    }

    /** Writes the ticket keys for the other nodes of a cluster; nothing without tickets. */
    public void shareTicketKeys(DataOutput out) throws IOException {
        ListenerTickets own = tickets;
        if (own != null) {
            own.share(out);
        }
    }

    /** Adds the keys of another node's {@link #shareTicketKeys}, if it has the same rules for client certificates. */
    public synchronized void mergeTicketKeys(DataInputStream in) throws IOException {
        if (tickets != null && tickets.merge(in)) {
            spreadTickets();
        }
    }

    private void spreadTickets() {
        giveTicketKeys(material.listener());
        if (quic != null && tickets != null) {
            quic.ticketKeys(tickets.keys().keys());
        }
    }

    QuicContext quic() {
        QuicContext known = quic;
        return known == null ? openQuic() : known;
    }

    private synchronized QuicContext openQuic() {
        if (quic == null) {
            QuicContext made = new QuicContext(plan.config(), clientTrustOrNull());
            if (tickets != null) {
                made.ticketKeys(tickets.keys().keys());
            }
            quic = made;
        }
        return quic;
    }

    /** The certificate that {@link #newEngineOrNull} would use. */
    Identity identityOrNull(String serverNameOrNull, Set<EcCurve> ecdsa) {
        ServerContext context = choiceOrNull(material, serverNameOrNull, ecdsa);
        return context == null ? null : context.identity();
    }

    private void giveTicketKeys(ListenerContext context) {
        if (tickets != null) {
            context.ticketKeys(tickets.keys().keys());
        }
    }

    /** Its {@code tls.acme} names. Hosts of routes count only if no valid certificate file covers them. */
    public List<String> managedNames() {
        return plan.config().managed().names().stream()
                .filter(this::needsManaged)
                .toList();
    }

    private boolean needsManaged(String name) {
        return !plan.config().managed().ofRoutes()
                || !(hasValidFile(name) || hasValidFile(ManagedContexts.wildcardOf(name)));
    }

    private boolean hasValidFile(String pattern) {
        return material.choice().candidates(pattern).stream().anyMatch(context -> context.isValidAt(time));
    }

    void advance(Instant now) {
        time = now;
    }

    /** The {@link Loading#heldUntil} of its first load. */
    Instant heldUntil() {
        return heldUntil;
    }

    /** Serves a certificate for one of its {@code tls.acme} names; null removes it. */
    synchronized void manage(String name, KeyedChain certificateOrNull) throws SSLException {
        if (certificateOrNull == null) {
            managed.put(name, null);
            return;
        }
        managed.put(name, certificateOrNull.newContext(name, material.listener()));
    }

    /** Replaces the certificates from memory for new connections. One that cannot be used is logged and left out. */
    public synchronized void serve(List<HostCertificate> certificates) {
        hosts = hosts.next(certificates, material.listener(), time);
    }

    /** Replaces the {@link TlsConfig#clientCas} for new connections. With {@code client-auth}, all are asked anyway. */
    public synchronized void requestCertificates(Map<String, List<X509Certificate>> casByHost) {
        requests = requests.next(asksForCertificates() ? Map.of() : casByHost, plan);
    }

    /** Whether a name needs TCP, because QUIC cannot ask for client certificates by name. */
    public boolean needsTcp(String serverNameOrNull) {
        return requests.contextFor(serverNameOrNull) != null;
    }

    /** The {@link HostCertificate#pattern}s that are served. */
    public Set<String> hostPatterns() {
        return hosts.patterns();
    }

    /** Until the first certificate for one of {@link #hostPatterns} expires; NaN for any other. */
    public double secondsLeft(String hostPattern) {
        return hosts.secondsLeft(hostPattern);
    }

    void answerChallengesOf(ManagedCertificates source) {
        challenges = source;
    }

    /** Whether the client is a CA that validates a pending TLS-ALPN-01 challenge. */
    public boolean answersChallenge(ClientHello hello) {
        return challengeOrNull(hello) != null;
    }

    private ServerContext challengeOrNull(ClientHello hello) {
        ManagedCertificates source = challenges;
        boolean asked = source != null
                && hello.serverNameOrNull() != null
                && hello.protocols().equals(ManagedCertificates.CHALLENGE_PROTOCOLS);
        return asked ? source.challenge(hello.serverNameOrNull()) : null;
    }

    /**
     * An engine that answers a pending TLS-ALPN-01 challenge; null for any other client. It asks for no client certificate, so
     * its connection must end with the handshake.
     */
    public SSLEngine challengeEngineOrNull(ByteBufAllocator allocator, ClientHello hello) {
        ServerContext context = challengeOrNull(hello);
        return context == null ? null : context.newEngine(allocator);
    }

    /** The certificates of its files, by file name. */
    public Map<String, Identity> fileCertificates() {
        Map<String, Identity> byFile = new LinkedHashMap<>();
        identities().forEach(identity -> byFile.put(identity.files().chain().toString(), identity));
        return byFile;
    }

    public Plan plan() {
        return plan;
    }

    /** From the first byte of a connection to the end of its handshake. */
    public long handshakeTimeoutNanos() {
        return plan.config().handshakeTimeout().toNanos();
    }

    /** How many handshakes may be in progress on the listener. */
    public int maxHandshakes() {
        return plan.config().maxHandshakes();
    }

    /** Whether a client that offers these protocols can be served; one that offers none takes what there is (RFC 7301, section 3.2). */
    public boolean speaksOneOf(List<String> offered) {
        return offered.isEmpty()
                || plan.protocols().isEmpty()
                || offered.stream().anyMatch(plan.protocols()::contains);
    }

    /**
     * An engine with the certificate for a client; null when there is none and such names are refused, which the client is told
     * by the alert unrecognized_name.
     *
     * <p>Ownership: the engine is the caller's, who releases it where it is reference-counted.
     *
     * @param serverNameOrNull what the client asks for, in lower case; null for no name
     * @param ecdsa the curves on which the client takes certificates with ECDSA keys
     */
    public SSLEngine newEngineOrNull(ByteBufAllocator allocator, String serverNameOrNull, Set<EcCurve> ecdsa) {
        ServerMaterial current = material;
        ServerContext context = choiceOrNull(current, serverNameOrNull, ecdsa);
        if (context == null) {
            return null;
        }
        ListenerContext asking = requests.contextFor(serverNameOrNull);
        SSLEngine engine = asking == null ? context.newEngine(allocator) : context.newEngineOrNull(allocator, asking);
        Reference.reachabilityFence(current);
        return engine;
    }

    private ServerContext choiceOrNull(ServerMaterial current, String serverNameOrNull, Set<EcCurve> ecdsa) {
        ServerContext chosen = firstChoiceOrNull(current, serverNameOrNull, ecdsa);
        Instant now = time;
        return chosen == null || chosen.isValidAt(now)
                ? chosen
                : new ValidChoice(managed, current.choice(), hosts, ecdsa, now).insteadOf(chosen, serverNameOrNull);
    }

    private ServerContext firstChoiceOrNull(ServerMaterial current, String serverNameOrNull, Set<EcCurve> ecdsa) {
        ServerContext named = serverNameOrNull == null ? null : namedOrNull(current, serverNameOrNull, ecdsa);
        if (named != null) {
            return named;
        }
        UnknownNames unknown = plan.config().unknownNames();
        boolean refused =
                unknown == UnknownNames.STRICT || (serverNameOrNull != null && unknown == UnknownNames.REFUSE);
        if (refused) {
            return null;
        }
        ServerContext first = current.choice().first(ecdsa);
        ServerContext configured = first != null ? first : managed.fallback(serverNameOrNull);
        return configured != null ? configured : hosts.fallback(serverNameOrNull, ecdsa);
    }

    /** Files and ACME win unless a host certificate is more specific. No wildcard is longer than their one-label ones. */
    private ServerContext namedOrNull(ServerMaterial current, String name, Set<EcCurve> ecdsa) {
        HostContexts memory = hosts;
        ServerContext configured = managed.named(name, ecdsa, current);
        ServerContext exact = memory.exact(name, ecdsa);
        if (exact == null) {
            return configured != null ? configured : memory.wildcard(name, ecdsa);
        }
        return current.choice().has(name) || managed.has(name) ? configured : exact;
    }

    /**
     * Whether a request for {@code host} may come on a connection that asked for {@code serverNameOrNull}; answered with 421 if not.
     *
     * <p>Where names that no certificate is for are refused, or clients are asked for certificates, a connection is for what its
     * handshake was for: a request for another name must not slip in behind it. It may where both would have been given the same
     * certificate, as when a browser uses one connection for several hosts of it (RFC 9113, section 9.1.1). Elsewhere all is for all.
     *
     * @param host in lower case, without port
     */
    public boolean covers(String serverNameOrNull, String host) {
        if (!bindsToName() || host.equals(serverNameOrNull)) {
            return true;
        }
        ServerMaterial current = material;
        ServerContext asked = choiceOrNull(current, serverNameOrNull, EcCurve.ALL);
        ServerContext wanted = choiceOrNull(current, host, EcCurve.ALL);
        return wanted != null && asked == wanted;
    }

    /** Whether a connection is for the name alone that its handshake was for. */
    boolean bindsToName() {
        return plan.config().clientAuth() != null || plan.config().unknownNames() != UnknownNames.DEFAULT;
    }

    /** Whether clients are asked for certificates. */
    public boolean asksForCertificates() {
        return plan.config().clientAuth() != null;
    }

    /**
     * What verifies the certificates of new clients; null if they are asked for none. It is a new object whenever the CAs,
     * the CRLs or the mode change.
     */
    public Trust clientTrustOrNull() {
        return material.listener().trust();
    }

    /** Whether it accepts the client of an earlier handshake, which has shown no certificate if the chain is null. */
    public boolean admits(ClientChain chainOrNull, Instant now) {
        Trust trust = clientTrustOrNull();
        if (trust == null) {
            return true;
        }
        return chainOrNull == null ? !plan.config().clientAuth().required() : chainOrNull.isAcceptedBy(trust, now);
    }

    /** Whether the lists of revoked certificates in force still tell of a client's; always where there are none. See {@link Trust#tellsOf}. */
    boolean listsTellOf(Certificate[] chain, Instant now) {
        return material.trustOrNull().tellsOf(chain, now);
    }

    /** What backends get of the certificates that a client sent after its own; nothing without forward-chain. */
    List<Certificate> forwardedChain(Certificate[] sent, Instant now) {
        Trust trust = material.trustOrNull();
        return plan.config().clientAuth().forwardChain()
                ? VerifiedChain.of(List.of(sent), trust.authorities(), trust.revoked(), now)
                : List.of();
    }

    /** How long the certificates in force are good, in the order of the configuration, then the lists of revoked ones. */
    public List<Lifetime> lifetimes() {
        return material.lifetimes();
    }

    /** The certificates in force. */
    List<Identity> identities() {
        return material.contexts().stream().map(ServerContext::identity).toList();
    }

    /** How the files of what is in force looked before they were read. */
    Map<Path, FileStamp> stamps() {
        return material.stamps();
    }

    /**
     * Reads the files again, and puts what they say in force for connections to come.
     *
     * <p>Errors: problems in {@code loading}, each of a file whose last good content stays in force.
     */
    void reread(long nowNanos, Loading loading) {
        advance(loading.now());
        ServerMaterial next = material.rereadOrNull(plan, loading);
        if (next != null) {
            activate(next, nowNanos, loading);
        }
    }

    private synchronized void activate(ServerMaterial next, long nowNanos, Loading loading) {
        Trust trust = next.trustOrNull();
        boolean otherClients = next.listener() != material.listener();
        tickets = ListenerTickets.of(plan.config(), trust, tickets, nowNanos);
        giveTicketKeys(next.listener());
        material = next;
        if (otherClients) {
            quic = null;
            hosts = hosts.withoutContexts().next(hosts.certificates(), next.listener(), time);
            managed.all().forEach((name, old) -> {
                try {
                    manage(
                            name,
                            new KeyedChain(
                                    old.identity().chain(), old.identity().key()));
                } catch (SSLException e) {
                    managed.put(name, null);
                    loading.refuse(
                            plan.config().clientAuth().ca(),
                            "cannot use the certificate for " + name + ": " + e.getMessage());
                }
            });
        }
    }

    /** How many certificates have an authority's answer that is not stapled, since it is not good. */
    int unstapled() {
        return (int) material.contexts().stream()
                .filter(context -> context.identity().stapleOrNull() != null && !context.staples())
                .count();
    }

    /**
     * Judges the authorities' answers anew.
     *
     * @return what is wrong with those that were stapled until now, and are not any more
     */
    List<String> judgeStaples(Instant now) {
        List<String> refusals = new ArrayList<>();
        for (ServerContext context : material.contexts()) {
            boolean stapled = context.staples();
            String refusal = context.judgeStaple(now);
            if (stapled && refusal != null) {
                refusals.add(refusal);
            }
        }
        return refusals;
    }

    /** Makes a new key for tickets when it is time. */
    synchronized void rotateTickets(long nowNanos) {
        if (tickets != null && tickets.keys().rotate(nowNanos)) {
            spreadTickets();
        }
    }
}
