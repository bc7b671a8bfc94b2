package io.millrace.proxy.net.tls.keys;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPublicKey;
import org.jspecify.annotations.NullMarked;

/**
 * The test of whether a private key belongs to a public key.
 *
 * <p>Why: a trial signature by the JDK takes milliseconds, which adds up to seconds for a thousand certificates.
 * BoringSSL checks that the two halves of a key fit whenever it parses one, in a fraction of that time. It can only
 * confirm a pair: the trial signature decides every other case.
 */
@NullMarked
final class KeyMatch {

    private static final int BIT_STRING = 0x03;

    /** The tag of the public key in an EC private key (RFC 5915, section 3). */
    private static final int EC_PUBLIC_KEY = Der.TAGGED + 1;

    /** BoringSSL also parses P-224 keys, which cannot be used. */
    private static final int MIN_CURVE_BITS = 256;

    private KeyMatch() {}

    static boolean matches(PrivateKey key, PublicKey publicKey, Provider provider) {
        return (provider == Provider.BORINGSSL && boringSslConfirms(key, publicKey)) || signs(key, publicKey);
    }

    static boolean boringSslConfirms(PrivateKey key, PublicKey publicKey) {
        if (key instanceof RSAPrivateCrtKey rsa && publicKey instanceof RSAPublicKey other) {
            return other.getAlgorithm().equals("RSA")
                    && rsa.getModulus().equals(other.getModulus())
                    && rsa.getPublicExponent().equals(other.getPublicExponent())
                    && NativeKeyPair.parses(rsa.getEncoded());
        }
        if (key instanceof ECPrivateKey ec && publicKey instanceof ECPublicKey other) {
            try {
                return ec.getParams().getCurve().equals(other.getParams().getCurve())
                        && ec.getParams().getCurve().getField().getFieldSize() >= MIN_CURVE_BITS
                        && NativeKeyPair.parses(joined(ec, other));
            } catch (MaterialException notDer) {
                return false;
            }
        }
        return false;
    }

    /** The private value and the public point as one PKCS#8 key. A key file need not contain its own point. */
    private static byte[] joined(ECPrivateKey key, ECPublicKey publicKey) throws MaterialException {
        ByteBuffer fields = Der.take(ByteBuffer.wrap(publicKey.getEncoded()), Der.SEQUENCE);
        byte[] algorithm = Der.value(Der.SEQUENCE, Der.bytes(Der.take(fields, Der.SEQUENCE)));
        byte[] point = Der.value(BIT_STRING, Der.bytes(Der.take(fields, BIT_STRING)));
        byte[] pair = Der.value(
                Der.SEQUENCE,
                Der.value(Der.INTEGER, new byte[] {1}),
                Der.value(Der.OCTET_STRING, key.getS().toByteArray()),
                Der.value(EC_PUBLIC_KEY, point));
        return Der.value(
                Der.SEQUENCE, Der.value(Der.INTEGER, new byte[] {0}), algorithm, Der.value(Der.OCTET_STRING, pair));
    }

    private static boolean signs(PrivateKey key, PublicKey publicKey) {
        byte[] message = "match".getBytes(StandardCharsets.US_ASCII);
        try {
            Signature signature =
                    Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA");
            signature.initSign(key);
            signature.update(message);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update(message);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
