package io.millrace.proxy.testing.tls;

import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Lists of certificates that an authority has revoked (CRL), in PEM. */
public final class RevocationLists {

    private static final Duration VALIDITY = Duration.ofDays(2);

    private RevocationLists() {}

    /** Writes a list that was made two days before its end. */
    public static Path write(Path file, X509Bundle authority, Instant end, X509Bundle... revoked) {
        Date made = Date.from(end.minus(VALIDITY));
        JcaX509v2CRLBuilder list =
                new JcaX509v2CRLBuilder(authority.getCertificate().getSubjectX500Principal(), made);
        list.setNextUpdate(Date.from(end));
        for (X509Bundle each : revoked) {
            list.addCRLEntry(each.getCertificate().getSerialNumber(), made, CRLReason.keyCompromise);
        }
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            writer.writeObject(list.build(new JcaContentSignerBuilder("SHA256withECDSA")
                    .build(authority.getKeyPair().getPrivate())));
            writer.flush();
            return Files.writeString(file, text.toString());
        } catch (IOException | OperatorCreationException e) {
            throw new IllegalStateException("a list for a test could not be made", e);
        }
    }
}
