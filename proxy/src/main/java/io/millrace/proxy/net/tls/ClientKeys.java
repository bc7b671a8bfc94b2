package io.millrace.proxy.net.tls;

import io.millrace.healthcheck.probe.TlsFallback;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.Trust;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.EdECKey;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The messages about client keys that BoringSSL does not accept over TCP. A client with such a key sends no
 * certificate, so the node never sees the key. The key of its CA is the only earlier sign.
 */
@NullMarked
public final class ClientKeys {
    private static final String EXPECTED =
            "(expected: client keys of RSA, P-256 or P-384, or -Dmillrace.tls.provider=jdk)";

    static final String NO_CERTIFICATE =
            "the client sent no certificate; it has none, or its key is P-521, Ed25519 or another that BoringSSL does"
                    + " not accept " + EXPECTED;

    private ClientKeys() {}

    /** What to log of a listener that serves such clients without an error, as ones that have no certificate. */
    public static Optional<String> notice(ServerTls.Plan plan) {
        ClientAuthConfig auth = plan.config().clientAuth();
        return auth == null || auth.required() || plan.provider() != Provider.BORINGSSL
                ? Optional.empty()
                : Optional.of("a client with a P-521 or Ed25519 key counts as one without a certificate, and gets"
                        + " X-SSL-Client-Verify: NONE " + EXPECTED);
    }

    static void warnOfCas(FileRef file, Trust trust, Loading loading) {
        trust.authorities().stream()
                .map(X509Certificate::getPublicKey)
                .filter(key -> !TlsFallback.boringSslAccepts(key))
                .findFirst()
                .ifPresent(key -> loading.warn(file + ": a CA has a key of type " + type(key)
                        + ", and BoringSSL accepts no client certificate with such a key"
                        + (key instanceof EdECKey ? " or signature " : " ") + EXPECTED));
    }

    private static String type(PublicKey key) {
        return switch (key) {
            case ECKey ec -> "P-" + ec.getParams().getCurve().getField().getFieldSize();
            case EdECKey edwards -> edwards.getParams().getName();
            default -> key.getAlgorithm();
        };
    }
}
