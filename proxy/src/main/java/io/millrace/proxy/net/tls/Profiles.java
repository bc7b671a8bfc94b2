package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.tls.TlsAlgorithmLists;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.net.tls.keys.Provider;
import io.netty.handler.ssl.OpenSslCertificateCompressionConfig;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContextBuilder;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Versions, ciphers and groups of the named profiles, and what else the contexts of both sides have in common.
 *
 * <p>Spec: Mozilla's Server Side TLS, guideline 5.8: ciphers of TLS 1.2 with forward secrecy and authenticated encryption alone. Its DHE
 * suites, which no client of these years needs, are left out: BoringSSL has none, and their parameters are a trap.
 */
final class Profiles {

    static final String[] GROUPS = TlsAlgorithmLists.ALL.curves().toArray(String[]::new);

    private static final List<String> TLS13 =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    private static final List<String> TLS12 = List.of(
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    private Profiles() {}

    /** @param protocols of ALPN, the preferred first; empty for none */
    static void settle(SslContextBuilder builder, TlsProfile profile, List<String> protocols, Provider provider) {
        builder.sslProvider(provider.netty()).protocols(versions(profile)).ciphers(ciphers(profile));
        // Netty passes the key through a key store in memory. The default type, PKCS#12, spends 6 ms to encrypt it.
        builder.keyStoreType("JKS");
        if (!protocols.isEmpty()) {
            builder.applicationProtocolConfig(Alpn.config(protocols));
        }
        if (provider == Provider.BORINGSSL) {
            builder.option(OpenSslContextOption.USE_TASKS, false);
            builder.option(OpenSslContextOption.GROUPS, GROUPS);
            // By default Netty would compress the certificate chain on the worker, anew for each handshake.
            builder.option(
                    OpenSslContextOption.CERTIFICATE_COMPRESSION_ALGORITHMS,
                    OpenSslCertificateCompressionConfig.newBuilder().build());
        }
    }

    /** Narrows what {@link #settle} has set. */
    static void restrict(SslContextBuilder builder, TlsProfile profile, TlsAlgorithmLists algorithms, Provider provider)
            throws SSLException {
        builder.ciphers(ciphers(profile).stream().filter(algorithms::allows).toList());
        if (provider == Provider.BORINGSSL) {
            builder.option(OpenSslContextOption.GROUPS, algorithms.curves().toArray(String[]::new));
        } else if (!algorithms.curves().equals(TlsAlgorithmLists.ALL.curves())) {
            throw new SSLException("tls.curves needs BoringSSL, and this node uses the JDK's TLS");
        }
    }

    static String[] versions(TlsProfile profile) {
        return switch (profile) {
            case MODERN -> new String[] {"TLSv1.3"};
            case INTERMEDIATE -> new String[] {"TLSv1.3", "TLSv1.2"};
        };
    }

    static List<String> ciphers(TlsProfile profile) {
        return switch (profile) {
            case MODERN -> TLS13;
            case INTERMEDIATE -> Stream.concat(TLS13.stream(), TLS12.stream()).toList();
        };
    }
}
