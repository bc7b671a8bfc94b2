package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.value.FileRef;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateRevokedException;
import java.security.cert.PKIXParameters;
import java.security.cert.PKIXRevocationChecker;
import java.security.cert.PKIXRevocationChecker.Option;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/**
 * An authority's answer (OCSP) about a certificate, to be stapled to handshakes.
 *
 * <p>Threading: any; immutable. Spec: RFC 6960.
 *
 * <p>Why judged: clients end the handshake for an answer that is out of date or about another certificate, while they do without one
 * where none is stapled. The JDK's own check of revocation judges it, as it does in clients; nothing is fetched.
 *
 * @param response in DER
 * @param issuerOrNull of the certificate; null where its file does not have it
 */
public record Staple(FileRef file, byte[] response, X509Certificate certificate, X509Certificate issuerOrNull) {

    private static final int OCSP_STATUS = 0x0a;

    /** What the JDK grants an answer at both ends of its time, for clocks that differ. */
    private static final Duration GRANTED = Duration.ofMinutes(15);

    private static final int MAX_DEPTH = 20;

    /** The answer in {@code response} about the first certificate of {@code chain}. */
    static Staple of(FileRef file, byte[] response, List<X509Certificate> chain) {
        return new Staple(file, response, chain.get(0), issuerOrNull(chain));
    }

    /** Whether this is an answer that is no error, whatever it is about. */
    static boolean isSuccessful(byte[] der) {
        try {
            ByteBuffer fields = Der.take(ByteBuffer.wrap(der), Der.SEQUENCE);
            ByteBuffer status = Der.take(fields, OCSP_STATUS);
            return status.remaining() == 1 && status.get() == 0 && fields.hasRemaining();
        } catch (MaterialException notDer) {
            return false;
        }
    }

    private static X509Certificate issuerOrNull(List<X509Certificate> chain) {
        X500Principal issuer = chain.get(0).getIssuerX500Principal();
        return chain.stream()
                .filter(candidate -> candidate.getSubjectX500Principal().equals(issuer))
                .findFirst()
                .orElse(null);
    }

    /** Why it must not be stapled at a time; null when it may. */
    public String refusalOrNull(Instant now) {
        String reason = reasonOrNull(now, now);
        return reason == null ? null : file + ": the authority's answer is not stapled: " + reason;
    }

    public boolean isGoodBetween(Instant from, Instant to) {
        return reasonOrNull(from, to) == null;
    }

    /** Why twice: once the time that the JDK grants has been taken off its end, what is stapled is good for every client. */
    private String reasonOrNull(Instant from, Instant to) {
        if (issuerOrNull == null) {
            return "the certificate of the issuer, which it takes to verify it, is not in the certificate's file";
        }
        try {
            judge(from);
            judge(to.plus(GRANTED));
            return null;
        } catch (CertPathValidatorException e) {
            return e.getCause() instanceof CertificateRevokedException
                    ? "it says that the certificate has been revoked"
                    : innermost(e);
        } catch (GeneralSecurityException | RuntimeException e) {
            return innermost(e);
        }
    }

    private void judge(Instant at) throws GeneralSecurityException {
        CertPathValidator validator = CertPathValidator.getInstance("PKIX");
        PKIXRevocationChecker checker = (PKIXRevocationChecker) validator.getRevocationChecker();
        checker.setOptions(Set.of(Option.ONLY_END_ENTITY, Option.NO_FALLBACK));
        checker.setOcspResponses(Map.of(certificate, response));
        PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(issuerOrNull, null)));
        parameters.addCertPathChecker(checker);
        parameters.setDate(Date.from(at));
        validator.validate(CertificateFactory.getInstance("X.509").generateCertPath(List.of(certificate)), parameters);
    }

    private static String innermost(Throwable cause) {
        Throwable at = cause;
        for (int depth = 0; at.getCause() != null && depth < MAX_DEPTH; depth++) {
            at = at.getCause();
        }
        return String.valueOf(at.getMessage());
    }
}
