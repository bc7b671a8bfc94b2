package io.millrace.proxy.testing.tls;

import io.netty.pkitesting.X509Bundle;
import java.math.BigInteger;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.ocsp.BasicOCSPResp;
import org.bouncycastle.cert.ocsp.BasicOCSPRespBuilder;
import org.bouncycastle.cert.ocsp.CertificateID;
import org.bouncycastle.cert.ocsp.CertificateStatus;
import org.bouncycastle.cert.ocsp.OCSPRespBuilder;
import org.bouncycastle.cert.ocsp.RespID;
import org.bouncycastle.cert.ocsp.RevokedStatus;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.operator.jcajce.JcaDigestCalculatorProviderBuilder;

/** Answers of an authority (OCSP) about certificates that it has issued, in DER. */
public final class OcspAnswers {

    private OcspAnswers() {}

    /** That a certificate has not been revoked. */
    public static byte[] good(X509Bundle authority, X509Bundle about, Instant thisUpdate, Instant nextUpdate) {
        return answer(authority, about, CertificateStatus.GOOD, thisUpdate, nextUpdate);
    }

    /** That a certificate has been revoked. */
    public static byte[] revoked(X509Bundle authority, X509Bundle about, Instant thisUpdate, Instant nextUpdate) {
        return answer(authority, about, new RevokedStatus(Date.from(thisUpdate), 1), thisUpdate, nextUpdate);
    }

    private static byte[] answer(
            X509Bundle authority, X509Bundle about, CertificateStatus status, Instant thisUpdate, Instant nextUpdate) {
        try {
            JcaX509CertificateHolder issuer = new JcaX509CertificateHolder(authority.getCertificate());
            BigInteger serial = about.getCertificate().getSerialNumber();
            CertificateID id = new CertificateID(
                    new JcaDigestCalculatorProviderBuilder().build().get(CertificateID.HASH_SHA1), issuer, serial);
            BasicOCSPResp answer = new BasicOCSPRespBuilder(new RespID(issuer.getSubject()))
                    .addResponse(id, status, Date.from(thisUpdate), Date.from(nextUpdate), null)
                    .build(
                            new JcaContentSignerBuilder("SHA256withECDSA")
                                    .build(authority.getKeyPair().getPrivate()),
                            null,
                            Date.from(thisUpdate));
            return new OCSPRespBuilder()
                    .build(OCSPRespBuilder.SUCCESSFUL, answer)
                    .getEncoded();
        } catch (Exception e) {
            throw new IllegalStateException("an answer for a test could not be made", e);
        }
    }
}
