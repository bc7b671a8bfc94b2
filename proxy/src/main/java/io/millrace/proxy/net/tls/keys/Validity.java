package io.millrace.proxy.net.tls.keys;

import java.security.cert.X509Certificate;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/**
 * The time in which a certificate is valid, with both ends included (RFC 5280, section 4.1.2.5).
 *
 * <p>Why not that of its chain: many chains end with an expired cross-signature that clients do not need.
 */
@NullMarked
public record Validity(Instant begin, Instant end) {

    public static Validity of(X509Certificate certificate) {
        return new Validity(
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant());
    }

    public boolean includes(Instant now) {
        return !now.isBefore(begin) && !now.isAfter(end);
    }
}
