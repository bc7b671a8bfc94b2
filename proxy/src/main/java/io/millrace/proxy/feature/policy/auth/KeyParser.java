package io.millrace.proxy.feature.policy.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.OctetKeyPair;
import com.nimbusds.jose.jwk.OctetSequenceKey;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jose.util.JSONObjectUtils;
import io.millrace.healthcheck.probe.Pem;
import io.millrace.proxy.config.value.SecretFileType;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys from JWKS and PEM text. Keys that cannot be used are skipped (RFC 7517, section 5).
 *
 * <p>Errors: {@link IllegalArgumentException} with a message that does not quote the text.
 */
@NullMarked
final class KeyParser {
    /** A whole key, with or without comment marks on its lines. */
    private static final Pattern WHOLE_KEY =
            Pattern.compile("-----BEGIN (PUBLIC KEY|[A-Z0-9 ]{0,8}CERTIFICATE)-----[^-]*+-----END \\1-----");

    /** The end of a file that is cut off within the first line of a block. */
    private static final Pattern CUT_OFF = Pattern.compile("(?m)^-{1,5}(B[A-Z0-9 ]{0,70}-{0,4})?\\z");

    private KeyParser() {}

    static KeySet file(Path file) {
        String text = SecretFileType.text(file, KeyLocation.MAX_KIBIBYTES).strip();
        return text.startsWith("{") ? json(text, true) : pem(text);
    }

    /** A secret that a URL publishes is no secret, so symmetric keys are skipped. */
    static KeySet published(String text) {
        return json(text, false);
    }

    private static KeySet json(String text, boolean secrets) {
        String problem = "not a JWKS (expected: a JSON object with a list of keys)";
        try {
            Map<String, Object> root = JSONObjectUtils.parse(text);
            Object members = root == null ? null : root.containsKey("kty") ? List.of(root) : root.get("keys");
            if (!(members instanceof List<?> list)) {
                throw new IllegalArgumentException(problem);
            }
            List<SigningKey> keys = new ArrayList<>();
            for (Object member : list) {
                JWK jwk = member instanceof Map<?, ?> map ? jwkOrNull(map) : null;
                if (secrets || !(jwk instanceof OctetSequenceKey)) {
                    add(jwk, keys);
                }
            }
            return new KeySet(keys);
        } catch (ParseException malformed) {
            throw new IllegalArgumentException(problem, malformed);
        }
    }

    private static @Nullable JWK jwkOrNull(Map<?, ?> member) {
        Map<String, Object> named = new HashMap<>();
        member.forEach((name, value) -> named.put(name.toString(), value));
        try {
            return JWK.parse(named);
        } catch (ParseException | RuntimeException unusable) {
            return null;
        }
    }

    private static void add(@Nullable JWK jwk, List<SigningKey> keys) {
        try {
            SigningKey key = jwk == null ? null : SigningKey.of(jwk);
            if (key != null) {
                keys.add(key);
            }
        } catch (JOSEException unusable) {
            // The other keys still count.
        }
    }

    private static KeySet pem(String text) {
        List<PublicKey> found = new ArrayList<>();
        List<X509Certificate> certificates = new ArrayList<>();
        try {
            for (Pem.Block block : Pem.blocks(text.getBytes(StandardCharsets.UTF_8))) {
                if (block.isCertificate()) {
                    certificates.add(certificate(block.content()));
                } else if (block.label().equals("PUBLIC KEY")) {
                    found.add(publicKey(new X509EncodedKeySpec(block.content())));
                }
            }
        } catch (CertificateException damaged) {
            throw new IllegalArgumentException(damaged.getMessage(), damaged);
        }
        // The CAs of a chain do not sign tokens.
        certificates.stream()
                .filter(certificate -> certificates.stream().noneMatch(other -> issued(certificate, other)))
                .forEach(certificate -> found.add(certificate.getPublicKey()));
        if (found.isEmpty() && !hasCommentedKey(text)) {
            throw new IllegalArgumentException("no key (expected: a JWKS, or PUBLIC KEY or CERTIFICATE in PEM form)");
        }
        if (found.size() > KeySet.MAX_CANDIDATES) {
            throw new IllegalArgumentException(found.size() + " keys in PEM form (expected: at most "
                    + KeySet.MAX_CANDIDATES + ", or a JWKS with key ids)");
        }
        List<SigningKey> keys = new ArrayList<>();
        found.forEach(key -> add(jwkOrNull(key), keys));
        return new KeySet(keys);
    }

    /** For a text without an active key: whether its keys were withdrawn, rather than not written yet. */
    private static boolean hasCommentedKey(String text) {
        return WHOLE_KEY.matcher(text).find() && !CUT_OFF.matcher(text).find();
    }

    private static boolean issued(X509Certificate ca, X509Certificate other) {
        return other.getIssuerX500Principal().equals(ca.getSubjectX500Principal())
                && !other.getSubjectX500Principal().equals(ca.getSubjectX500Principal());
    }

    private static X509Certificate certificate(byte[] der) {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (CertificateException damaged) {
            throw new IllegalArgumentException("a CERTIFICATE cannot be read (expected: X.509)", damaged);
        }
    }

    private static PublicKey publicKey(X509EncodedKeySpec encoded) {
        for (String type : List.of("RSA", "EC", "Ed25519")) {
            try {
                return KeyFactory.getInstance(type).generatePublic(encoded);
            } catch (GeneralSecurityException otherType) {
                // The next type may fit.
            }
        }
        throw new IllegalArgumentException("a PUBLIC KEY cannot be read (expected: RSA, EC or Ed25519)");
    }

    private static @Nullable JWK jwkOrNull(PublicKey key) {
        if (key instanceof RSAPublicKey rsa) {
            return new RSAKey.Builder(rsa).build();
        }
        if (key instanceof ECPublicKey ec) {
            Curve curve = Curve.forECParameterSpec(ec.getParams());
            return curve == null ? null : new ECKey.Builder(curve, ec).build();
        }
        if (key instanceof EdECPublicKey ed && ed.getParams().getName().equals("Ed25519")) {
            byte[] encoded = key.getEncoded();
            byte[] point = Arrays.copyOfRange(encoded, encoded.length - 32, encoded.length);
            return new OctetKeyPair.Builder(Curve.Ed25519, Base64URL.encode(point)).build();
        }
        return null;
    }
}
