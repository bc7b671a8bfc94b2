package io.millrace.proxy.net.tls;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The encryption that PKCS#8 has had for twenty years: a key made from the password by PBKDF2, and a cipher in CBC mode.
 *
 * <p>Why not the JDK's: it knows AES alone, and {@code openssl req} encrypts the keys that it makes with triple DES; and it takes no
 * password beyond ASCII. Limits: {@value #MAX_ROUNDS} rounds, some seconds of a processor. Spec: RFC 8018, sections 6.2 and A.
 */
final class Pbes2 {

    private static final int MAX_ROUNDS = 10_000_000;
    private static final int MAX_INTEGER_BYTES = 4;
    private static final String PBES2 = "2a864886f70d01050d";
    private static final String PBKDF2 = "2a864886f70d01050c";

    private Pbes2() {}

    /** What is encrypted in {@code content}, a whole EncryptedPrivateKeyInfo; null when it is encrypted in another way. */
    static byte[] decryptedOrNull(byte[] content, char[] password) throws MaterialException, GeneralSecurityException {
        ByteBuffer fields = Der.take(ByteBuffer.wrap(content), Der.SEQUENCE);
        ByteBuffer algorithm = Der.take(fields, Der.SEQUENCE);
        if (!takeName(algorithm).equals(PBES2)) {
            return null;
        }
        ByteBuffer parameters = Der.take(algorithm, Der.SEQUENCE);
        ByteBuffer derivation = Der.take(parameters, Der.SEQUENCE);
        ByteBuffer encryption = Der.take(parameters, Der.SEQUENCE);
        CbcCipher cipher = cipher(takeName(encryption));
        byte[] start = Der.bytes(Der.take(encryption, Der.OCTET_STRING));
        byte[] key = key(derivation, cipher.keyBytes(), password);
        return cipher.decrypted(Der.bytes(Der.take(fields, Der.OCTET_STRING)), key, start);
    }

    private static byte[] key(ByteBuffer derivation, int keyBytes, char[] password)
            throws MaterialException, GeneralSecurityException {
        if (!takeName(derivation).equals(PBKDF2)) {
            throw unknown();
        }
        ByteBuffer parameters = Der.take(derivation, Der.SEQUENCE);
        byte[] salt = Der.bytes(Der.take(parameters, Der.OCTET_STRING));
        int rounds = rounds(Der.take(parameters, Der.INTEGER));
        if (salt.length == 0) {
            throw new MaterialException("its password has no salt (expected: PKCS#8 as OpenSSL writes it)");
        }
        // The length of the key may follow, which the cipher says too.
        Der.takeOrNull(parameters, Der.INTEGER);
        ByteBuffer hash = Der.takeOrNull(parameters, Der.SEQUENCE);
        String function = "PBKDF2WithHmac" + (hash == null ? "SHA1" : hash(takeName(hash)));
        PBEKeySpec secret = new PBEKeySpec(password, salt, rounds, keyBytes * Byte.SIZE);
        try {
            return SecretKeyFactory.getInstance(function).generateSecret(secret).getEncoded();
        } finally {
            secret.clearPassword();
        }
    }

    private static int rounds(ByteBuffer integer) throws MaterialException {
        int bytes = integer.remaining();
        long rounds = bytes > 0 && integer.get(integer.position()) < 0 ? -1 : 0;
        for (int i = 0; i < Math.min(bytes, MAX_INTEGER_BYTES); i++) {
            rounds = rounds << Byte.SIZE | integer.get() & 0xff;
        }
        if (bytes > MAX_INTEGER_BYTES || rounds < 1 || rounds > MAX_ROUNDS) {
            throw new MaterialException(
                    "its password is hashed too often or never (expected: 1 to " + MAX_ROUNDS + " rounds)");
        }
        return (int) rounds;
    }

    private static String takeName(ByteBuffer from) throws MaterialException {
        return HexFormat.of().formatHex(Der.bytes(Der.take(from, Der.OBJECT_IDENTIFIER)));
    }

    private static CbcCipher cipher(String name) throws MaterialException {
        return switch (name) {
            case "60864801650304" + "0102" -> CbcCipher.AES_128;
            case "60864801650304" + "0116" -> CbcCipher.AES_192;
            case "60864801650304" + "012a" -> CbcCipher.AES_256;
            case "2a864886f70d0307" -> CbcCipher.TRIPLE_DES;
            default -> throw unknown();
        };
    }

    private static String hash(String name) throws MaterialException {
        return switch (name) {
            case "2a864886f70d0207" -> "SHA1";
            case "2a864886f70d0208" -> "SHA224";
            case "2a864886f70d0209" -> "SHA256";
            case "2a864886f70d020a" -> "SHA384";
            case "2a864886f70d020b" -> "SHA512";
            default -> throw unknown();
        };
    }

    private static MaterialException unknown() {
        return new MaterialException(
                "it is encrypted in a way that cannot be read (expected: PBKDF2 with AES-CBC or DES-EDE3-CBC)");
    }
}
