package io.millrace.proxy.config.tls;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * What a feature tells a pool to trust, in place of a CA file.
 *
 * @param authorities empty for those of the JDK
 * @param dnsNames in lower case. If there are any of these or of {@code uris}, a certificate must have one as a subject alternative name
 */
@NullMarked
public record BackendTrust(List<X509Certificate> authorities, Set<String> dnsNames, Set<String> uris) {

    public boolean hasNames() {
        return !dnsNames.isEmpty() || !uris.isEmpty();
    }
}
