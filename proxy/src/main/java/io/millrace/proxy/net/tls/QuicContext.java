package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.Trust;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.quic.BoringSSLContextOption;
import io.netty.handler.codec.quic.QuicSslContext;
import io.netty.handler.codec.quic.QuicSslContextBuilder;
import io.netty.handler.codec.quic.QuicSslEngine;
import io.netty.handler.codec.quic.SslSessionTicketKey;
import io.netty.handler.ssl.ClientAuth;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The QUIC TLS context of a listener. QUIC has its own copy of BoringSSL, so it cannot use a {@link ServerContext}. One
 * context serves all certificates: each handshake chooses from the current ones.
 *
 * <p>Threading: any. Netty frees the native context when this is unreachable.
 */
@NullMarked
final class QuicContext {
    private static final String HANDSHAKE = "millrace.handshake";

    /** BoringSSL's defaults for TLS 1.3, and those for P-521 and Ed25519 keys of clients. */
    private static final String[] SIGNATURES = {
        "ecdsa_secp256r1_sha256",
        "rsa_pss_rsae_sha256",
        "rsa_pkcs1_sha256",
        "ecdsa_secp384r1_sha384",
        "rsa_pss_rsae_sha384",
        "rsa_pkcs1_sha384",
        "ecdsa_secp521r1_sha512",
        "rsa_pss_rsae_sha512",
        "rsa_pkcs1_sha512",
        "ed25519"
    };

    private final QuicSslContext context;

    /** What verifies its clients. */
    final @Nullable Trust trust;

    QuicContext(TlsConfig config, @Nullable Trust trust) {
        QuicSslContextBuilder builder = QuicSslContextBuilder.forServer(new Keys(), null)
                .applicationProtocols("h3")
                .earlyData(false)
                .option(
                        BoringSSLContextOption.GROUPS,
                        config.algorithms().curves().toArray(String[]::new))
                // Netty reports the SNI name only if it is mapped to a context.
                .sni(name -> context());
        if (trust == null) {
            builder.trustManager(new NoTrust());
        } else {
            builder.trustManager(trust.manager())
                    .option(BoringSSLContextOption.SIGNATURE_ALGORITHMS, SIGNATURES)
                    .clientAuth(config.clientAuth().required() ? ClientAuth.REQUIRE : ClientAuth.OPTIONAL);
        }
        this.context = builder.build();
        this.trust = trust;
    }

    private QuicSslContext context() {
        return context;
    }

    void ticketKeys(List<TicketKeys.Key> keys) {
        context.sessionContext()
                .setTicketKeys(keys.stream()
                        .map(key -> new SslSessionTicketKey(key.name(), key.hmac(), key.aes()))
                        .toArray(SslSessionTicketKey[]::new));
    }

    QuicSslEngine newEngine(ByteBufAllocator allocator, QuicHandshake handshake) {
        QuicSslEngine engine = context.newEngine(allocator);
        engine.getSession().putValue(HANDSHAKE, handshake);
        return engine;
    }

    /** Netty asks for the alias, the chain and the key in one call, and passes the engine only with the first. */
    private static final class Keys extends X509ExtendedKeyManager {
        private static final ThreadLocal<Identity> CHOSEN = new ThreadLocal<>();

        @Override
        public @Nullable String chooseEngineServerAlias(
                String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
            Identity chosen = ((QuicHandshake) engine.getSession().getValue(HANDSHAKE)).chooseCertificate();
            if (chosen == null) {
                return null;
            }
            CHOSEN.set(chosen);
            return "chosen";
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return CHOSEN.get().chain().toArray(X509Certificate[]::new);
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            PrivateKey key = CHOSEN.get().key();
            CHOSEN.remove();
            return key;
        }

        @Override
        public String[] getServerAliases(String keyType, Principal[] issuers) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String[] getClientAliases(String keyType, Principal[] issuers) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
            throw new UnsupportedOperationException();
        }
    }
}
