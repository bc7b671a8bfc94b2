package io.millrace.proxy.feature.policy.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.EdDSAVerifier;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.KeyOperation;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.OctetKeyPair;
import com.nimbusds.jose.jwk.OctetSequenceKey;
import com.nimbusds.jose.jwk.RSAKey;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A key with the algorithms that fit it. Immutable. */
@NullMarked
final class SigningKey {
    private static final int MIN_RSA_BITS = 2048;

    private final @Nullable String id;
    private final List<String> algorithms;
    private final JWSVerifier verifier;
    private final String fingerprint;

    private SigningKey(JWK jwk, Stream<String> fitting, JWSVerifier verifier) throws JOSEException {
        this.id = jwk.getKeyID();
        this.algorithms = fitting.filter(name -> jwk.getAlgorithm() == null
                        || jwk.getAlgorithm().getName().equals(name))
                .sorted()
                .toList();
        this.verifier = verifier;
        this.fingerprint = jwk.computeThumbprint() + " " + algorithms + " " + id;
    }

    /** Null for a key that is too short, of an unsupported type, or not meant for signatures. */
    static @Nullable SigningKey of(JWK jwk) throws JOSEException {
        boolean signs = (jwk.getKeyUse() == null || jwk.getKeyUse().equals(KeyUse.SIGNATURE))
                && (jwk.getKeyOperations() == null || jwk.getKeyOperations().contains(KeyOperation.VERIFY));
        SigningKey key = signs ? byType(jwk) : null;
        return key == null || key.algorithms.isEmpty() ? null : key;
    }

    private static @Nullable SigningKey byType(JWK jwk) throws JOSEException {
        if (jwk instanceof RSAKey rsa && rsa.toRSAPublicKey().getModulus().bitLength() >= MIN_RSA_BITS) {
            return with(jwk, new RSASSAVerifier(rsa.toRSAPublicKey()));
        }
        if (jwk instanceof ECKey ec && !ec.getCurve().equals(Curve.SECP256K1)) {
            return with(jwk, new ECDSAVerifier(ec.toECPublicKey()));
        }
        if (jwk instanceof OctetSequenceKey secret) {
            // RFC 7518, section 3.2: the secret is at least as long as the hash.
            Stream<String> fitting = Stream.of(256, 384, 512)
                    .filter(bits -> bits <= secret.size())
                    .map(bits -> "HS" + bits);
            return new SigningKey(jwk, fitting, new MACVerifier(secret));
        }
        if (jwk instanceof OctetKeyPair pair && pair.getCurve().equals(Curve.Ed25519)) {
            return new SigningKey(jwk, Stream.of("EdDSA", "Ed25519"), new EdDSAVerifier(pair.toPublicJWK()));
        }
        return null;
    }

    private static SigningKey with(JWK jwk, JWSVerifier verifier) throws JOSEException {
        return new SigningKey(jwk, verifier.supportedJWSAlgorithms().stream().map(JWSAlgorithm::getName), verifier);
    }

    @Nullable
    String id() {
        return id;
    }

    /** Equal for two keys that accept the same tokens. */
    String fingerprint() {
        return fingerprint;
    }

    /** Whether the header allows this key. A missing key id on either side matches any. */
    boolean fits(JWSHeader header) {
        return algorithms.contains(header.getAlgorithm().getName())
                && (id == null || header.getKeyID() == null || id.equals(header.getKeyID()));
    }

    boolean signed(JWSObject token) {
        try {
            return verifier.verify(token.getHeader(), token.getSigningInput(), token.getSignature());
        } catch (JOSEException malformed) {
            return false;
        }
    }
}
