package io.millrace.proxy.net.tls;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The encryption that PKCS#1 and SEC1 keys have in PEM: a cipher named in a field, its key made from the password by MD5.
 *
 * <p>Why: it is weak, since the password can be tried quickly, but keys like these are still in use, and refusing them would
 * lead to keys in clear. Spec: RFC 1421, and OpenSSL's EVP_BytesToKey.
 */
final class OldPemCipher {

    private static final String FIELD = "DEK-Info";
    private static final int SALT_BYTES = 8;

    private OldPemCipher() {}

    static boolean isEncrypted(Pem.Block block) {
        return block.fields().getOrDefault("Proc-Type", "").contains("ENCRYPTED");
    }

    static byte[] decrypted(Pem.Block block, char[] password) throws MaterialException {
        String[] info = block.fields().getOrDefault(FIELD, "").split(",", 2);
        CbcCipher cipher = cipher(info[0]);
        try {
            byte[] start = HexFormat.of().parseHex(info.length == 2 ? info[1].strip() : "");
            if (start.length < SALT_BYTES) {
                throw new MaterialException("its " + FIELD + " has no salt (expected: PEM as OpenSSL writes it)");
            }
            return cipher.decrypted(block.content(), key(password, start, cipher.keyBytes()), start);
        } catch (IllegalArgumentException e) {
            throw new MaterialException("its " + FIELD + " is not hexadecimal (expected: PEM as OpenSSL writes it)", e);
        } catch (GeneralSecurityException e) {
            throw new MaterialException("the password does not open it", e);
        }
    }

    private static CbcCipher cipher(String name) throws MaterialException {
        return switch (name) {
            case "AES-128-CBC" -> CbcCipher.AES_128;
            case "AES-192-CBC" -> CbcCipher.AES_192;
            case "AES-256-CBC" -> CbcCipher.AES_256;
            case "DES-EDE3-CBC" -> CbcCipher.TRIPLE_DES;
            default ->
                throw new MaterialException(
                        "it is encrypted in a way that cannot be read (expected: AES-CBC or DES-EDE3-CBC)");
        };
    }

    /** Rounds of MD5 over the round before, the password and the salt, until there is enough. */
    private static byte[] key(char[] password, byte[] start, int bytes) throws GeneralSecurityException {
        byte[] secret = new String(password).getBytes(StandardCharsets.UTF_8);
        MessageDigest md5 = MessageDigest.getInstance("MD5");
        byte[] key = new byte[bytes];
        byte[] round = new byte[0];
        for (int filled = 0; filled < bytes; filled += round.length) {
            md5.update(round);
            md5.update(secret);
            round = md5.digest(Arrays.copyOf(start, SALT_BYTES));
            System.arraycopy(round, 0, key, filled, Math.min(round.length, bytes - filled));
        }
        return key;
    }
}
