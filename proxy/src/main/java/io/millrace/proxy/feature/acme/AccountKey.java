package io.millrace.proxy.feature.acme;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.spec.X509EncodedKeySpec;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;

/**
 * The key of the ACME account, in base64. Each node makes one at its first start, and a cluster agrees on the oldest.
 *
 * @param privateKey as PKCS#8
 * @param publicKey as a SubjectPublicKeyInfo
 */
@NullMarked
record AccountKey(String privateKey, String publicKey, long createdMillis) {
    static AccountKey generate(long nowMillis) {
        KeyPair pair = AcmeKeys.generate();
        return new AccountKey(
                AcmeKeys.base64(pair.getPrivate().getEncoded()),
                AcmeKeys.base64(pair.getPublic().getEncoded()),
                nowMillis);
    }

    boolean precedes(AccountKey other) {
        return Comparator.comparingLong(AccountKey::createdMillis)
                        .thenComparing(AccountKey::publicKey)
                        .compare(this, other)
                < 0;
    }

    KeyPair parse() throws GeneralSecurityException {
        return new KeyPair(
                KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(AcmeKeys.bytes(publicKey))),
                AcmeKeys.privateKey(privateKey));
    }

    @Override
    public String toString() {
        return "AccountKey";
    }
}
