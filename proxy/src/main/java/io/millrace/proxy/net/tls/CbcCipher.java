package io.millrace.proxy.net.tls;

import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** A block cipher in CBC mode with the padding of PKCS#5, by which private keys are encrypted. */
enum CbcCipher {
    AES_128("AES", 16),
    AES_192("AES", 24),
    AES_256("AES", 32),
    TRIPLE_DES("DESede", 24);

    private final String algorithm;
    private final int keyBytes;

    CbcCipher(String algorithm, int keyBytes) {
        this.algorithm = algorithm;
        this.keyBytes = keyBytes;
    }

    int keyBytes() {
        return keyBytes;
    }

    /** The content in clear. Errors: {@link GeneralSecurityException}, for nearly every wrong key. */
    byte[] decrypted(byte[] content, byte[] key, byte[] start) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
        cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, algorithm), new IvParameterSpec(start));
        return cipher.doFinal(content);
    }
}
