package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.TlsConfig;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslServerSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.internal.tcnative.SSL;
import io.netty.util.ReferenceCountUtil;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * One certificate of a listener with all that its handshakes need.
 *
 * <p>Threading: any. Ownership: {@link #release} once, after which engines that were made before still live.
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
    private final boolean ticketless;

    /** What goes into handshakes now; null while the authority's answer is not good, and where none is named. */
    private volatile byte[] stapled;

    /** @param trustOrNull whose clients' certificates are believed; null when none are asked for */
    ServerContext(Identity identity, ServerTls.Plan plan, Trust trustOrNull) throws SSLException {
        TlsConfig config = plan.config();
        Provider provider = plan.provider();
        this.identity = identity;
        this.ticketless = config.tickets() == null && provider == Provider.BORINGSSL;
        SslContextBuilder builder = SslContextBuilder.forServer(identity.key(), identity.chain());
        Profiles.settle(builder, config.profile(), plan.protocols(), provider);
        if (trustOrNull == null) {
            builder.trustManager(new NoTrust());
        } else {
            builder.trustManager(trustOrNull.managerFor(provider));
            builder.clientAuth(config.clientAuth().required() ? ClientAuth.REQUIRE : ClientAuth.OPTIONAL);
        }
        if (provider == Provider.BORINGSSL) {
            builder.option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, MAX_CLIENT_CHAIN_BYTES);
            builder.enableOcsp(identity.stapleOrNull() != null);
        }
        context = builder.build();
        if (context.sessionContext() instanceof OpenSslServerSessionContext sessions) {
            // A session is kept by its client, or not at all: a table of them would be one more thing to bound.
            sessions.setSessionCacheEnabled(false);
            sessions.setSessionIdContext(SESSION_ID_CONTEXT);
        }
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
    }

    /** Ownership: the engine is the caller's, who releases it where it is reference-counted. */
    SSLEngine newEngine(ByteBufAllocator allocator) {
        SSLEngine engine = context.newEngine(allocator);
        if (engine instanceof ReferenceCountedOpenSslEngine boring) {
            byte[] answer = stapled;
            if (answer != null) {
                boring.setOcspResponse(answer);
            }
            if (ticketless) {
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

    /** In place of {@link #release}, for a context that workers may look up while it is replaced. */
    void releaseWhenUnreachable() {
        SslContext owned = context;
        ServerMaterial.CLEANER.register(this, () -> ReferenceCountUtil.release(owned));
    }

    void release() {
        ReferenceCountUtil.release(context);
    }
}
