package io.millrace.bench.load;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import javax.net.ssl.SSLException;

/**
 * TLS towards servers under test: BoringSSL where its native library loads, else the JDK. Any certificate will do.
 *
 * <p>It offers no post-quantum key exchange. Why: OpenSSL has it from 3.5 on only, and a server that can would be charged for work
 * that the others beside it are spared.
 */
public final class Tls {

    /** Without P-384, for which HAProxy 3.0 would ask with a second round trip and several times the work. */
    private static final String[] GROUPS = {"X25519", "P-256"};

    private Tls() {}

    public static SslContext context(Kind kind) throws SSLException {
        SslContextBuilder builder = SslContextBuilder.forClient()
                .sslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null);
        if (OpenSsl.isAvailable()) {
            builder.option(OpenSslContextOption.GROUPS, GROUPS);
        }
        if (kind == Kind.HTTP2) {
            builder.applicationProtocolConfig(offer(ApplicationProtocolNames.HTTP_2));
        } else if (!kind.isTcp()) {
            builder.applicationProtocolConfig(offer(ApplicationProtocolNames.HTTP_1_1));
        }
        return builder.build();
    }

    private static ApplicationProtocolConfig offer(String protocol) {
        return new ApplicationProtocolConfig(
                Protocol.ALPN, SelectorFailureBehavior.NO_ADVERTISE, SelectedListenerFailureBehavior.ACCEPT, protocol);
    }
}
