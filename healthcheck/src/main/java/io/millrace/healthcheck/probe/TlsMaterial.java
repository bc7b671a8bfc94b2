package io.millrace.healthcheck.probe;

import io.netty.handler.ssl.SslContextBuilder;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Certificates and TLS settings that the program has already loaded for its traffic, and that health checks use too.
 *
 * @param caCertificates trusted unless the check has a CA file of its own; empty for the JDK's
 * @param clientChain the client certificate first; empty for none
 * @param clientKey of the client certificate; null for none
 */
@NullMarked
public record TlsMaterial(
        List<X509Certificate> caCertificates,
        List<X509Certificate> clientChain,
        @Nullable PrivateKey clientKey,
        Settings settings,
        TlsFallback fallback) {

    /** The provider, versions, ciphers and groups of the traffic. Checks with equal ones share a context. */
    public interface Settings {
        /**
         * Sets them so that the context needs no release.
         *
         * @param jdk whether to use the JDK in place of the usual provider
         */
        void apply(SslContextBuilder builder, boolean jdk);
    }

    public TlsMaterial {
        caCertificates = List.copyOf(caCertificates);
        clientChain = List.copyOf(clientChain);
    }

    /** Without the private key. */
    @Override
    public String toString() {
        return "TlsMaterial[" + caCertificates.size() + " CA certificates, " + settings + "]";
    }
}
