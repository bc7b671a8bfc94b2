package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.tls.TlsAlgorithmLists;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.Staple;
import io.millrace.proxy.net.tls.keys.Trust;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslServerSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.internal.tcnative.SSL;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * One certificate of a listener with all that its handshakes need.
 *
 * <p>Threading: any. Ownership: its native context is released when this is unreachable, so a worker may use
 * it while it is replaced. Engines outlive it.
 */
final class ServerContext {

    /** A chain of four RSA certificates with long lists of names; a client's own goes into each of its requests. */
    private static final int MAX_CLIENT_CHAIN_BYTES = 16 << 10;

    /**
     * BoringSSL accepts a ticket only under the same session ID context, and Netty's differs for each context that it
     * builds. With a fixed one, tickets survive a reload. The ticket keys separate listeners and client CAs.
     */
    private static final byte[] SESSION_ID_CONTEXT = "millrace".getBytes(StandardCharsets.US_ASCII);

    private final Identity identity;
    private final SslContext context;
    private final Settings settings;
    private final Trust trustOrNull;

    /** What goes into handshakes now; null while the authority's answer is not good, and where none is named. */
    private volatile byte[] stapled;

    /** What a context takes from the plan of its listener. */
    private record Settings(
            TlsProfile profile,
            TlsAlgorithmLists algorithms,
            List<String> protocols,
            Provider provider,
            boolean tickets,
            ClientAuth clientAuth) {

        static Settings of(ServerTls.Plan plan, Trust trustOrNull) {
            TlsConfig config = plan.config();
            ClientAuth clientAuth = ClientAuth.NONE;
            if (trustOrNull != null) {
                clientAuth = config.clientAuth().required() ? ClientAuth.REQUIRE : ClientAuth.OPTIONAL;
            }
            return new Settings(
                    config.profile(),
                    config.algorithms(),
                    plan.protocols(),
                    plan.provider(),
                    config.tickets() != null,
                    clientAuth);
        }
    }

    /** @param trustOrNull whose clients' certificates are believed; null when none are asked for */
    ServerContext(Identity identity, ServerTls.Plan plan, Trust trustOrNull) throws SSLException {
        this.identity = identity;
        this.settings = Settings.of(plan, trustOrNull);
        this.trustOrNull = trustOrNull;
        Provider provider = settings.provider();
        SslContextBuilder builder = SslContextBuilder.forServer(identity.key(), identity.chain());
        Profiles.settle(builder, settings.profile(), settings.protocols(), provider);
        Profiles.restrict(builder, settings.profile(), settings.algorithms(), provider);
        if (trustOrNull == null) {
            builder.trustManager(new NoTrust());
        } else {
            builder.trustManager(trustOrNull.managerFor(provider));
            builder.clientAuth(settings.clientAuth());
        }
        if (provider == Provider.BORINGSSL) {
            builder.option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, MAX_CLIENT_CHAIN_BYTES);
            builder.enableOcsp(identity.stapleOrNull() != null);
        }
        SslContext built = builder.build();
        NativeContexts.register(this, List.of(built));
        context = built;
        if (context.sessionContext() instanceof OpenSslServerSessionContext sessions) {
            // A session is kept by its client, or not at all: a table of them would be one more thing to bound.
            sessions.setSessionCacheEnabled(false);
            sessions.setSessionIdContext(SESSION_ID_CONTEXT);
        }
    }

    /** Whether a new context made of these would be the same as this one. */
    boolean isMadeOf(Identity other, ServerTls.Plan plan, Trust otherTrustOrNull) {
        return settings.equals(Settings.of(plan, otherTrustOrNull))
                && (trustOrNull == null || trustOrNull.isSameAs(otherTrustOrNull))
                && identity.isSameAs(other);
    }

    Identity identity() {
        return identity;
    }

    /** Seals and opens tickets with these from now on. The JDK has keys of its own. */
    void ticketKeys(List<TicketKeys.Key> keys) {
        if (context.sessionContext() instanceof OpenSslServerSessionContext sessions) {
            sessions.setTicketKeys(keys.stream()
                    .map(key -> new OpenSslSessionTicketKey(key.name(), key.hmac(), key.aes()))
                    .toArray(OpenSslSessionTicketKey[]::new));
        }
        Reference.reachabilityFence(this);
    }

    /** Ownership: the engine is the caller's, who releases it where it is reference-counted. */
    SSLEngine newEngine(ByteBufAllocator allocator) {
        SSLEngine engine = context.newEngine(allocator);
        if (engine instanceof ReferenceCountedOpenSslEngine boring) {
            byte[] answer = stapled;
            if (answer != null) {
                boring.setOcspResponse(answer);
            }
            if (!settings.tickets()) {
                SSL.setOptions(boring.sslPointer(), SSL.SSL_OP_NO_TICKET);
            }
        }
        Reference.reachabilityFence(this);
        return engine;
    }

    /**
     * Judges the authority's answer, which is stapled from now on if it is good.
     *
     * @return why it is not; null where it is, and where none is named
     */
    String judgeStaple(Instant now) {
        Staple staple = identity.stapleOrNull();
        String refusal = staple == null ? null : staple.refusalOrNull(now);
        stapled = staple == null || refusal != null ? null : staple.response();
        return refusal;
    }

    boolean staples() {
        return stapled != null;
    }
}
