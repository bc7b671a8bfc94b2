package io.millrace.proxy.net.tls;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.List;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * Private keys as they stand in PEM files: PKCS#8, PKCS#1 and SEC1, in clear or under a password.
 *
 * <p>Errors: {@link MaterialException}; its message tells nothing of the key. Why: the JDK reads PKCS#8 alone, so the two older
 * forms, which it contains, are put into its envelope. A library for this would be larger than the rest of the program.
 */
final class PrivateKeys {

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
    static PrivateKey read(byte[] pem, char[] passwordOrNull) throws MaterialException {
        List<Pem.Block> keys = CertificateFormats.blocks(pem, passwordOrNull).stream()
                .filter(block -> block.label().endsWith("PRIVATE KEY"))
                .toList();
        if (keys.isEmpty()) {
            throw new MaterialException(NO_KEY + " in PEM" + EXPECTED);
        }
        return key(keys.get(0), passwordOrNull);
    }

    private static PrivateKey key(Pem.Block block, char[] passwordOrNull) throws MaterialException {
        return switch (block.label()) {
            case "PRIVATE KEY" -> pkcs8(block.content());
            case "ENCRYPTED PRIVATE KEY" -> pkcs8(decrypted(block.content(), required(passwordOrNull)));
            case "RSA PRIVATE KEY" -> pkcs8(envelope(RSA, NULL, clear(block, passwordOrNull)));
            case "EC PRIVATE KEY" -> sec1(clear(block, passwordOrNull));
            default -> throw new MaterialException("a " + block.label() + " is no key for this" + EXPECTED);
        };
    }

    private static byte[] clear(Pem.Block block, char[] passwordOrNull) throws MaterialException {
        return OldPemCipher.isEncrypted(block)
                ? OldPemCipher.decrypted(block, required(passwordOrNull))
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

    private static PrivateKey pkcs8(byte[] key) throws MaterialException {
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

    /** Decrypts an EncryptedPrivateKeyInfo. PKCS#12 encrypts certificates in the same way. */
    static byte[] decrypted(byte[] content, char[] password) throws MaterialException {
        try {
            byte[] clear = Pbes2.decryptedOrNull(content, password);
            return clear == null ? decryptedByJdk(content, password) : requireSequence(clear);
        } catch (NoSuchAlgorithmException | IOException e) {
            throw new MaterialException(
                    "it is encrypted in a way that cannot be read (expected: PBES2 with PBKDF2 and AES-CBC or DES-EDE3-CBC)",
                    e);
        } catch (GeneralSecurityException e) {
            throw new MaterialException("the password does not open it", e);
        }
    }

    /** One wrong password in 256 yields valid padding. */
    private static byte[] requireSequence(byte[] clear) throws GeneralSecurityException {
        try {
            Der.take(Ber.toDer(clear), Der.SEQUENCE);
            return clear;
        } catch (MaterialException e) {
            throw new GeneralSecurityException(e);
        }
    }

    /** Opens PKCS#8 as it was encrypted before PBES2. */
    private static byte[] decryptedByJdk(byte[] content, char[] password)
            throws GeneralSecurityException, IOException, MaterialException {
        PBEKeySpec secret = new PBEKeySpec(password);
        try {
            EncryptedPrivateKeyInfo info = new EncryptedPrivateKeyInfo(content);
            SecretKey key = SecretKeyFactory.getInstance(info.getAlgName()).generateSecret(secret);
            Cipher cipher = Cipher.getInstance(info.getAlgName());
            cipher.init(Cipher.DECRYPT_MODE, key, info.getAlgParameters());
            return requireSequence(cipher.doFinal(info.getEncryptedData()));
        } catch (GeneralSecurityException e) {
            if (CharBuffer.wrap(password).chars().anyMatch(letter -> letter > '~')) {
                throw new MaterialException(
                        "its legacy encryption needs a password in ASCII (expected: AES, the default of OpenSSL 3)", e);
            }
            throw e;
        } finally {
            secret.clearPassword();
        }
    }
}
