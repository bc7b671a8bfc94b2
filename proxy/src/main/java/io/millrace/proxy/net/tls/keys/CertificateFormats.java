package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.probe.PemText;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Recognises the format of a certificate or key file by its content, and returns it as PEM blocks. */
@NullMarked
final class CertificateFormats {
    private static final int JKS_MAGIC = 0xfeedfeed;
    private static final byte INDEFINITE_LENGTH = (byte) 0x80;

    private CertificateFormats() {}

    /** Reads PEM, PKCS#12, PKCS#7, or one certificate or unencrypted PKCS#8 key in DER. */
    static List<Pem.Block> blocks(byte[] file, char @Nullable [] password) throws MaterialException {
        if (file.length >= Integer.BYTES && ByteBuffer.wrap(file).getInt() == JKS_MAGIC) {
            throw new MaterialException("it is a JKS key store (expected: PEM or PKCS#12; convert it with"
                    + " keytool -importkeystore -deststoretype pkcs12)");
        }
        if (isPkcs12(file)) {
            return Pkcs12.blocks(file, password);
        }
        if (PemText.isBinary(file)) {
            return isKey(file) ? List.of(new Pem.Block("PRIVATE KEY", Map.of(), file)) : certificates(file);
        }
        List<Pem.Block> blocks = new ArrayList<>();
        for (Pem.Block block : Pem.blocks(file)) {
            blocks.addAll(block.label().equals("PKCS7") ? certificates(block.content()) : List.of(block));
        }
        return blocks;
    }

    /** Whether the file starts with a sequence whose first element is version 3, which no key or certificate does. */
    private static boolean isPkcs12(byte[] file) {
        if (file.length < 2 || file[0] != Der.SEQUENCE) {
            return false;
        }
        int at = 2 + (file[1] < 0 ? file[1] & 0x7f : 0);
        return file.length > at + 2 && file[at] == Der.INTEGER && file[at + 1] == 1 && file[at + 2] == 3;
    }

    private static boolean isKey(byte[] der) throws MaterialException {
        if (der.length > 1 && der[1] == INDEFINITE_LENGTH) {
            // PKCS#7 in BER. The JDK would follow its nesting until the stack overflows.
            Pkcs12.sequence(der);
            return false;
        }
        return Der.takeOrNull(Der.take(ByteBuffer.wrap(der), Der.SEQUENCE), Der.INTEGER) != null;
    }

    private static List<Pem.Block> certificates(byte[] der) throws MaterialException {
        try {
            List<Pem.Block> blocks = new ArrayList<>();
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(der))) {
                blocks.add(new Pem.Block("CERTIFICATE", Map.of(), certificate.getEncoded()));
            }
            return blocks;
        } catch (CertificateException e) {
            throw new MaterialException("its format is unknown (expected: PEM, PKCS#12, PKCS#7 or DER)", e);
        }
    }
}
