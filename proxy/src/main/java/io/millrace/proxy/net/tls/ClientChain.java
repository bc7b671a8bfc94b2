package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.keys.Trust;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The certificates that the client of an open connection has sent, to be checked again when the CAs or CRLs change.
 *
 * <p>Threading: the connection's worker. Why a shortcut: CRLs are renewed often, and verifying the signatures of all
 * open connections would stall the workers.
 */
@NullMarked
public final class ClientChain {
    private final X509Certificate[] sent;
    private Trust acceptedBy;
    private @Nullable PresentedCertificates presented;

    /** @param sent the client's own certificate first */
    ClientChain(Certificate[] sent, Trust acceptedBy) {
        this.sent = Arrays.copyOf(sent, sent.length, X509Certificate[].class);
        this.acceptedBy = acceptedBy;
    }

    /** For a host with CAs of its own. Made on first use, because most listeners have no such host. */
    PresentedCertificates presented() {
        if (presented == null) {
            presented = new PresentedCertificates(List.of(sent), 0);
        }
        return presented;
    }

    /** Whether {@code trust} accepts it too. Time alone does not change the result. */
    @SuppressWarnings("ReferenceEquality") // Comparing the content would read every CRL for every connection.
    boolean isAcceptedBy(Trust trust, Instant now) {
        if (trust != acceptedBy) {
            if (!trust.tellsOf(sent, now) || (isAffectedBy(trust) && !verifies(trust))) {
                return false;
            }
            acceptedBy = trust;
        }
        return true;
    }

    /** Whether a certificate is revoked or has lost its CA. The client's path need not depend on that one. */
    private boolean isAffectedBy(Trust next) {
        return Arrays.stream(sent)
                .anyMatch(certificate -> next.revoked().stream().anyMatch(list -> list.isRevoked(certificate))
                        || acceptedBy.authorities().stream()
                                .anyMatch(ca -> mayVouchFor(ca, certificate) && !isAmong(ca, next.authorities())));
    }

    private static boolean mayVouchFor(X509Certificate ca, X509Certificate certificate) {
        return ca.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())
                || ca.getSubjectX500Principal().equals(certificate.getSubjectX500Principal());
    }

    /** A trust anchor is a name and a key (RFC 5280, section 6.1.1), so a renewed CA is still the same. */
    private static boolean isAmong(X509Certificate ca, List<X509Certificate> others) {
        return others.stream()
                .anyMatch(other -> other.getSubjectX500Principal().equals(ca.getSubjectX500Principal())
                        && other.getPublicKey().equals(ca.getPublicKey()));
    }

    private boolean verifies(Trust trust) {
        try {
            trust.manager().checkClientTrusted(sent, sent[0].getPublicKey().getAlgorithm());
            return true;
        } catch (CertificateException refused) {
            return false;
        }
    }
}
