package io.millrace.proxy.feature.acme;

import java.net.URI;
import java.security.cert.Certificate;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code acme} section.
 *
 * @param trusted the CA certificates of the directory's HTTPS; empty for the system's
 * @param challenges those that the listeners can answer, the preferred first
 */
@NullMarked
record AcmeConfig(
        URI directory,
        @Nullable String email,
        List<Certificate> trusted,
        @Nullable ExternalAccount externalAccount,
        List<Challenge.Type> challenges) {
    /** @param hmacKey in base64url */
    record ExternalAccount(String keyId, String hmacKey) {
        @Override
        public String toString() {
            return keyId;
        }
    }
}
