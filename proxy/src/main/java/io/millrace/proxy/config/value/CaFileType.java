package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.ValueType;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The path of a small PEM file with the CA certificates of an HTTPS service. It is read with the configuration. */
@NullMarked
public final class CaFileType {
    public static final ValueType<List<Certificate>> INSTANCE = new SecretFileType<>(CaFileType::certificates);

    private CaFileType() {}

    /** Throws {@link IllegalArgumentException} if there is none. */
    public static List<Certificate> certificates(String text) {
        String problem = "no certificate (expected: CA certificates in PEM form)";
        try {
            List<Certificate> found = List.copyOf(CertificateFactory.getInstance("X.509")
                    .generateCertificates(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8))));
            if (found.isEmpty()) {
                throw new IllegalArgumentException(problem);
            }
            return found;
        } catch (CertificateException e) {
            throw new IllegalArgumentException(problem, e);
        }
    }
}
