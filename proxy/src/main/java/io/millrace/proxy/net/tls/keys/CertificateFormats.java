package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.probe.Pem;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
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
        if (Pem.isBinary(file) && isKey(file)) {
            return List.of(new Pem.Block("PRIVATE KEY", Map.of(), file));
        }
        try {
            return Pem.unpack(file);
        } catch (CertificateException e) {
            throw new MaterialException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Reads only PEM. */
    static List<Pem.Block> pemBlocks(byte[] file) throws MaterialException {
        try {
            return Pem.blocks(file);
        } catch (CertificateException e) {
            throw new MaterialException(String.valueOf(e.getMessage()), e);
        }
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
}
