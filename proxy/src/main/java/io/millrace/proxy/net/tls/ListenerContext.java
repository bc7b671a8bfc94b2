package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.tls.TlsAlgorithmLists;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.Trust;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslServerSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.internal.tcnative.SSLContext;
import java.lang.ref.Reference;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What all certificates of a listener share: its protocols, ciphers, client CAs and ticket keys. BoringSSL needs only one
 * native context for them, because each engine is given its certificate. The JDK needs one for each certificate, and so
 * does BoringSSL on the module path, where Netty's fields are closed.
 *
 * <p>Threading: any. Ownership: a native context is released when its {@link Engines} is unreachable. Engines outlive it.
 */
@NullMarked
final class ListenerContext {

    /** A chain of four RSA certificates with long lists of names; a client's own goes into each of its requests. */
    private static final int MAX_CLIENT_CHAIN_BYTES = 16 << 10;

    /**
     * BoringSSL accepts a ticket only under the same session ID context, and Netty's differs for each context that it
     * builds. With a fixed one, tickets survive a reload. The ticket keys separate listeners and client CAs.
     */
    private static final byte[] SESSION_ID_CONTEXT = "millrace".getBytes(StandardCharsets.US_ASCII);

    /** tcnative's handle of a context. The public {@code sslCtxPointer} is BoringSSL's, which would crash tcnative. */
    private static final String HANDLE = "ctx";

    /** The source of engines for one certificate, or for all if they come without one. */
    static final class Engines {
        final SslContext context;
        final boolean lackCertificate;

        private Engines(SslContext context, boolean lackCertificate) {
            this.context = context;
            this.lackCertificate = lackCertificate;
        }
    }

    private final Settings settings;
    private final @Nullable Trust trust;
    private final TrustManager verifier;

    /** For {@link #borrowEngines}, where each certificate needs a context. */
    private final Map<ServerContext, Engines> borrowed = new WeakHashMap<>();

    private final Set<Engines> inUse = Collections.newSetFromMap(new WeakHashMap<>());
    private @Nullable Engines shared;
    private List<TicketKeys.Key> ticketKeys = List.of();

    /** What a context takes from the plan of its listener. */
    private record Settings(
            TlsProfile profile,
            TlsAlgorithmLists algorithms,
            List<String> protocols,
            Provider provider,
            boolean tickets,
            ClientAuth clientAuth) {

        static Settings of(ServerTls.Plan plan, @Nullable Trust trust) {
            TlsConfig config = plan.config();
            ClientAuth clientAuth = ClientAuth.NONE;
            if (trust != null) {
                clientAuth = config.clientAuth().required() ? ClientAuth.REQUIRE : ClientAuth.OPTIONAL;
            }
            return of(plan, config.tickets() != null, clientAuth);
        }

        static Settings of(ServerTls.Plan plan, boolean tickets, ClientAuth clientAuth) {
            TlsConfig config = plan.config();
            return new Settings(
                    config.profile(), config.algorithms(), plan.protocols(), plan.provider(), tickets, clientAuth);
        }
    }

    /** The trust is null if clients are not asked for certificates. */
    ListenerContext(ServerTls.Plan plan, @Nullable Trust trust) {
        this(Settings.of(plan, trust), trust, trust == null ? new NoTrust() : trust.managerFor(plan.provider()));
    }

    private ListenerContext(Settings settings, @Nullable Trust trust, TrustManager verifier) {
        this.settings = settings;
        this.trust = trust;
        this.verifier = verifier;
    }

    /** One that asks for a certificate. It takes no tickets, because a resumed session would skip the request. */
    static ListenerContext asking(ServerTls.Plan plan, TrustManager verifier) {
        return new ListenerContext(Settings.of(plan, false, ClientAuth.OPTIONAL), null, verifier);
    }

    /** The engines for a certificate that belongs to another context. */
    synchronized Engines borrowEngines(ServerContext certificate) throws SSLException {
        Engines engines = borrowed.get(certificate);
        if (engines == null) {
            engines = enginesFor(certificate.identity());
            borrowed.put(certificate, engines);
        }
        return engines;
    }

    /** Whether a new one made of these would be the same. */
    boolean isMadeOf(ServerTls.Plan plan, @Nullable Trust otherTrust) {
        return settings.equals(Settings.of(plan, otherTrust)) && (trust == null || trust.isSameAs(otherTrust));
    }

    @Nullable
    Trust trust() {
        return trust;
    }

    boolean hasTickets() {
        return settings.tickets();
    }

    synchronized Engines enginesFor(Identity identity) throws SSLException {
        if (shared == null && settings.provider() == Provider.BORINGSSL) {
            shared = newShared();
        }
        return shared != null ? shared : build(SslContextBuilder.forServer(identity.key(), identity.chain()), false);
    }

    private @Nullable Engines newShared() throws SSLException {
        try {
            Field handle = ReferenceCountedOpenSslContext.class.getDeclaredField(HANDLE);
            if (!handle.trySetAccessible()) {
                return null;
            }
            KeyManagerFactory noKeys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            noKeys.init(null, null);
            Engines engines = build(SslContextBuilder.forServer(noKeys), true);
            // Netty's own callback would ask the empty key manager, and fail the handshake.
            SSLContext.setCertificateCallback(handle.getLong(engines.context), (ssl, keyTypes, issuers) -> {});
            return engines;
        } catch (ReflectiveOperationException | GeneralSecurityException e) {
            throw new SSLException(e);
        }
    }

    private Engines build(SslContextBuilder builder, boolean lackCertificate) throws SSLException {
        Provider provider = settings.provider();
        Profiles.settle(builder, settings.profile(), settings.protocols(), provider);
        Profiles.restrict(builder, settings.profile(), settings.algorithms(), provider);
        builder.trustManager(verifier).clientAuth(settings.clientAuth());
        if (provider == Provider.BORINGSSL) {
            builder.option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, MAX_CLIENT_CHAIN_BYTES)
                    .enableOcsp(true);
        }
        Engines engines = new Engines(builder.build(), lackCertificate);
        if (engines.context.sessionContext() instanceof OpenSslServerSessionContext sessions) {
            NativeContexts.register(engines, List.of(engines.context));
            // Only the client keeps a session: a table of them would be one more thing to bound.
            sessions.setSessionCacheEnabled(false);
            sessions.setSessionIdContext(SESSION_ID_CONTEXT);
            inUse.add(engines);
            setTicketKeys(engines);
        }
        return engines;
    }

    /** Encrypts and decrypts tickets with these from now on. The JDK has keys of its own. */
    synchronized void ticketKeys(List<TicketKeys.Key> keys) {
        ticketKeys = keys;
        inUse.forEach(this::setTicketKeys);
    }

    private void setTicketKeys(Engines engines) {
        try {
            if (!ticketKeys.isEmpty()
                    && engines.context.sessionContext() instanceof OpenSslServerSessionContext sessions) {
                sessions.setTicketKeys(ticketKeys.stream()
                        .map(key -> new OpenSslSessionTicketKey(key.name(), key.hmac(), key.aes()))
                        .toArray(OpenSslSessionTicketKey[]::new));
            }
        } finally {
            Reference.reachabilityFence(engines);
        }
    }
}
