package io.millrace.proxy.feature.acme;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The key of the ACME account, in base64. Each node makes one at its first start, and a cluster agrees on the oldest.
 *
 * @param privateKey as PKCS#8
 * @param publicKey as a SubjectPublicKeyInfo
 * @param url of the account; null until the CA has returned it
 */
@NullMarked
record AccountKey(
        String privateKey,
        String publicKey,
        long createdMillis,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String url) {
    static AccountKey generate(long nowMillis) {
        KeyPair pair = AcmeKeys.generate();
        return new AccountKey(
                AcmeKeys.base64(pair.getPrivate().getEncoded()),
                AcmeKeys.base64(pair.getPublic().getEncoded()),
                nowMillis,
                null);
    }

    AccountKey withUrl(String next) {
        return new AccountKey(privateKey, publicKey, createdMillis, next);
    }

    /** Whether a node that has {@code own} should take this one instead. */
    boolean replaces(AccountKey own) {
        return precedes(own) || (publicKey.equals(own.publicKey) && url != null && own.url == null);
    }

    private boolean precedes(AccountKey other) {
        return Comparator.comparingLong(AccountKey::createdMillis)
                        .thenComparing(AccountKey::publicKey)
                        .compare(this, other)
                < 0;
    }

    KeyPair parse() throws GeneralSecurityException {
        return AcmeKeys.pair(publicKey, privateKey);
    }

    @Override
    public String toString() {
        return "AccountKey";
    }
}
