package io.millrace.proxy.config.tls;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A certificate from memory that one listener serves for a host, whatever names the certificate has.
 *
 * @param host an exact name, {@code *.suffix} for any number of labels, or null for all other names and for no SNI
 * @param source where it comes from, such as one Secret; only a certificate of the same source is its renewal
 * @param chain the certificate itself first
 * @param key null only in {@link #noWildcard}
 */
@NullMarked
public record HostCertificate(
        @Nullable String host,
        String source,
        List<X509Certificate> chain,
        @Nullable PrivateKey key) {
    public HostCertificate {
        host = host == null ? null : host.toLowerCase(Locale.ROOT);
        chain = List.copyOf(chain);
        if (chain.isEmpty() && key != null) {
            throw new IllegalArgumentException("chain: empty (expected: at least one certificate)");
        }
    }

    /** An entry without a certificate, which keeps those of wider wildcards from this host. */
    public static HostCertificate noWildcard(String host) {
        return new HostCertificate(host, "", List.of(), null);
    }

    /** The host, or {@code *} for null. */
    public String pattern() {
        return host == null ? "*" : host;
    }

    @Override
    public String toString() {
        return key == null
                ? "no wildcard for " + pattern()
                : "certificate " + chain.get(0).getSerialNumber().toString(16) + " for " + pattern();
    }
}
