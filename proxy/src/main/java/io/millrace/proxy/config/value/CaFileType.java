package io.millrace.proxy.config.value;

import io.millrace.healthcheck.probe.CaFile;
import io.millrace.proxy.config.schema.ValueType;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The path of a small PEM file with the CA certificates of an HTTPS service. It is read with the configuration. */
@NullMarked
public final class CaFileType {
    public static final ValueType<List<Certificate>> INSTANCE = new SecretFileType<>(CaFileType::certificates);

    private CaFileType() {}

    /** Throws {@link IllegalArgumentException} if there is none. */
    public static List<Certificate> certificates(String text) {
        try {
            return List.copyOf(CaFile.parse(text.getBytes(StandardCharsets.UTF_8)));
        } catch (CertificateException e) {
            throw new IllegalArgumentException("not a file of CA certificates: " + e.getMessage(), e);
        }
    }
}
