package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.keys.Distrust;
import io.millrace.proxy.net.tls.keys.MaterialException;
import io.millrace.proxy.net.tls.keys.Trust;
import io.millrace.proxy.net.tls.keys.UntrustedPem;
import io.millrace.proxy.net.tls.keys.Validity;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The CAs and CRLs of one host, which verify a client after its handshake. As in OpenSSL, a CA whose issuer is listed too
 * is an intermediate: it counts for the depth, and can be revoked. Immutable.
 */
@NullMarked
public final class ClientCas {
    private static final int MAX_DEPTH = 10;
    private static final int MAX_ISSUERS_WITH_ONE_NAME = 8;

    /** Stands for this object in what connections remember, so that an idle one does not retain old CRLs. */
    final Object version = new Object();

    private final List<X509Certificate> certificates;
    private final Trust roots;

    /** @param crlPem empty for none */
    public ClientCas(byte[] caPem, byte[] crlPem) throws MaterialException {
        certificates = UntrustedPem.authorities(caPem);
        roots = Trust.of(
                certificates.stream()
                        .filter(ca ->
                                isNamedBy(ca, ca) || certificates.stream().noneMatch(other -> isNamedBy(other, ca)))
                        .toList(),
                crlPem.length == 0 ? List.of() : UntrustedPem.revocations(crlPem));
    }

    public List<X509Certificate> certificates() {
        return certificates;
    }

    public boolean isSameAs(ClientCas other) {
        return certificates.equals(other.certificates) && roots.isSameAs(other.roots);
    }

    /**
     * Why a client is refused; null if it is not. The path is found without backtracking, and no key of the client is used
     * before a CA has vouched for it, so a client cannot make this slow.
     *
     * @param sent the client's own certificate first
     * @param depth the most intermediate CAs
     */
    @Nullable
    Distrust verify(List<X509Certificate> sent, int depth, Instant now) {
        List<X509Certificate> path = new ArrayList<>(List.of(sent.getFirst()));
        try {
            sent.getFirst().checkValidity(Date.from(now));
            while (issuers(path.getLast(), roots.authorities(), now).findAny().isEmpty()) {
                X509Certificate last = path.getLast();
                X509Certificate next = Stream.concat(
                                issuers(last, certificates, now), sent.stream().filter(each -> isNamedBy(each, last)))
                        .filter(each -> !path.contains(each))
                        .findFirst()
                        .orElse(null);
                if (next == null || path.size() > Math.min(depth, MAX_DEPTH)) {
                    return Distrust.STRANGE;
                }
                path.add(next);
            }
            roots.manager()
                    .checkClientTrusted(
                            path.toArray(X509Certificate[]::new),
                            sent.getFirst().getPublicKey().getAlgorithm());
            return null;
        } catch (CertificateException e) {
            return Objects.requireNonNull(Distrust.ofOrNull(e));
        }
    }

    private static Stream<X509Certificate> issuers(X509Certificate of, List<X509Certificate> cas, Instant now) {
        return cas.stream()
                .filter(ca -> isNamedBy(ca, of) && Validity.of(ca).includes(now))
                .limit(MAX_ISSUERS_WITH_ONE_NAME)
                .filter(ca -> hasSigned(ca, of));
    }

    private static boolean isNamedBy(X509Certificate issuer, X509Certificate certificate) {
        return issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    private static boolean hasSigned(X509Certificate ca, X509Certificate certificate) {
        try {
            certificate.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
