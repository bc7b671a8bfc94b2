package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.probe.Pem;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.List;

/**
 * Private keys as they stand in PEM files: PKCS#8, PKCS#1 and SEC1, in clear or under a password.
 *
 * <p>Errors: {@link MaterialException}; its message tells nothing of the key. Why: the JDK reads PKCS#8 alone, so the two older
 * forms, which it contains, are put into its envelope. Only encrypted keys use Bouncy Castle, whose signed jars slow the start.
 */
public final class PrivateKeys {

    static final String NO_KEY = "it has no private key";

    private static final String EXPECTED = " (expected: an RSA or EC key as PKCS#8, PKCS#1 or SEC1)";
    private static final byte[] RSA = {0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 0x0d, 0x01, 0x01, 0x01};
    private static final byte[] EC = {0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 0x02, 0x01};
    private static final byte[] NULL = {0x05, 0x00};
    private static final byte[] VERSION_ZERO = Der.value(Der.INTEGER, new byte[] {0});

    private PrivateKeys() {}

    /**
     * The first private key of a file in one of the {@link CertificateFormats}.
     *
     * @param passwordOrNull for an encrypted one; not looked at for others
     */
    public static PrivateKey read(byte[] pem, char[] passwordOrNull) throws MaterialException {
        List<Pem.Block> keys = CertificateFormats.blocks(pem, passwordOrNull).stream()
                .filter(block -> block.label().endsWith("PRIVATE KEY"))
                .toList();
        if (keys.isEmpty()) {
            throw new MaterialException(NO_KEY + " in PEM" + EXPECTED);
        }
        return key(keys.get(0), passwordOrNull);
    }

    static PrivateKey key(Pem.Block block, char[] passwordOrNull) throws MaterialException {
        return switch (block.label()) {
            case "PRIVATE KEY" -> pkcs8(block.content());
            case "ENCRYPTED PRIVATE KEY" -> pkcs8(KeyDecryption.pkcs8(block.content(), required(passwordOrNull)));
            case "RSA PRIVATE KEY" -> pkcs8(envelope(RSA, NULL, clear(block, passwordOrNull)));
            case "EC PRIVATE KEY" -> sec1(clear(block, passwordOrNull));
            default -> throw new MaterialException("a " + block.label() + " is no key for this" + EXPECTED);
        };
    }

    private static byte[] clear(Pem.Block block, char[] passwordOrNull) throws MaterialException {
        return block.fields().getOrDefault("Proc-Type", "").contains("ENCRYPTED")
                ? KeyDecryption.traditional(block, required(passwordOrNull))
                : block.content();
    }

    private static char[] required(char[] passwordOrNull) throws MaterialException {
        if (passwordOrNull == null) {
            throw new MaterialException("it is encrypted (expected: password-file beside it)");
        }
        return passwordOrNull;
    }

    private static PrivateKey sec1(byte[] key) throws MaterialException {
        ByteBuffer fields = Der.take(ByteBuffer.wrap(key), Der.SEQUENCE);
        Der.take(fields, Der.INTEGER);
        Der.take(fields, Der.OCTET_STRING);
        ByteBuffer curve = Der.takeOrNull(fields, Der.TAGGED);
        if (curve == null) {
            throw new MaterialException("it does not say its curve" + EXPECTED);
        }
        byte[] name = Der.bytes(Der.take(curve, Der.OBJECT_IDENTIFIER));
        return pkcs8(envelope(EC, Der.value(Der.OBJECT_IDENTIFIER, name), key));
    }

    private static byte[] envelope(byte[] algorithm, byte[] parameters, byte[] key) {
        byte[] identifier = Der.value(Der.SEQUENCE, Der.value(Der.OBJECT_IDENTIFIER, algorithm), parameters);
        return Der.value(Der.SEQUENCE, VERSION_ZERO, identifier, Der.value(Der.OCTET_STRING, key));
    }

    static PrivateKey pkcs8(byte[] key) throws MaterialException {
        ByteBuffer fields = Der.take(ByteBuffer.wrap(key), Der.SEQUENCE);
        Der.take(fields, Der.INTEGER);
        byte[] algorithm = Der.bytes(Der.take(Der.take(fields, Der.SEQUENCE), Der.OBJECT_IDENTIFIER));
        try {
            return KeyFactory.getInstance(factoryName(algorithm)).generatePrivate(new PKCS8EncodedKeySpec(key));
        } catch (GeneralSecurityException e) {
            throw new MaterialException("its private key cannot be read: " + e.getMessage(), e);
        }
    }

    private static String factoryName(byte[] algorithm) throws MaterialException {
        if (Arrays.equals(algorithm, RSA)) {
            return "RSA";
        }
        if (Arrays.equals(algorithm, EC)) {
            return "EC";
        }
        throw new MaterialException("its private key is of another kind" + EXPECTED);
    }
}
