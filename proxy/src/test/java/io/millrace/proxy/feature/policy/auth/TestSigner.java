package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.OctetKeyPair;
import com.nimbusds.jose.jwk.OctetSequenceKey;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A key that signs tokens with the JDK alone, so that tests do not depend on the library that verifies them. */
public record TestSigner(String algorithm, String id, KeyPair pair) {
    static final String SECRET = "0123456789abcdef".repeat(4);
    static final long FAR_FUTURE = 4_000_000_000L;

    private static final KeyPair RSA = generate("RSA", 2048);

    public static TestSigner of(String algorithm, String id) {
        int bits = algorithm.equals("ES512") ? 521 : algorithm.equals("ES384") ? 384 : 256;
        KeyPair pair = switch (algorithm.substring(0, 2)) {
            case "ES" -> generate("EC", bits);
            case "Ed" -> generate("Ed25519", 255);
            default -> RSA;
        };
        return new TestSigner(algorithm, id, pair);
    }

    static KeyPair generate(String type, int bits) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
            generator.initialize(bits);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The JSON of a valid token, with further members. Single quotes stand for double ones. */
    public static String claims(String more) {
        return "{'iss':'me','aud':'shop','exp':" + FAR_FUTURE + (more.isEmpty() ? "" : "," + more) + "}";
    }

    public static String jwks(TestSigner... signers) {
        return Stream.of(signers).map(TestSigner::jwk).collect(Collectors.joining(",", "{\"keys\":[", "]}"));
    }

    String jwk() {
        if (algorithm.startsWith("HS")) {
            return new OctetSequenceKey.Builder(SECRET.getBytes(UTF_8))
                    .keyID(id)
                    .build()
                    .toJSONString();
        }
        if (pair.getPublic() instanceof RSAPublicKey rsa) {
            return new RSAKey.Builder(rsa).keyID(id).build().toJSONString();
        }
        if (pair.getPublic() instanceof ECPublicKey ec) {
            return new ECKey.Builder(Curve.forECParameterSpec(ec.getParams()), ec)
                    .keyID(id)
                    .build()
                    .toJSONString();
        }
        byte[] point = Arrays.copyOfRange(pair.getPublic().getEncoded(), 12, 44);
        return new OctetKeyPair.Builder(Curve.Ed25519, Base64URL.encode(point))
                .keyID(id)
                .build()
                .toJSONString();
    }

    String pem() {
        return "-----BEGIN PUBLIC KEY-----\n"
                + Base64.getMimeEncoder().encodeToString(pair.getPublic().getEncoded())
                + "\n-----END PUBLIC KEY-----\n";
    }

    public String token(String claims) {
        return token("{'alg':'" + algorithm + "','kid':'" + id + "'}", claims);
    }

    String token(String header, String claims) {
        String input = part(header) + "." + part(claims);
        return input + "." + (algorithm.startsWith("HS") ? mac(algorithm, SECRET.getBytes(UTF_8), input) : sign(input));
    }

    static String part(String json) {
        return encode(json.replace('\'', '"').getBytes(UTF_8));
    }

    static String mac(String algorithm, byte[] secret, String input) {
        try {
            Mac mac = Mac.getInstance("HmacSHA" + algorithm.substring(2));
            mac.init(new SecretKeySpec(secret, mac.getAlgorithm()));
            return encode(mac.doFinal(input.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private String sign(String input) {
        String bits = algorithm.substring(2);
        try {
            Signature signature = Signature.getInstance(
                    switch (algorithm.substring(0, 2)) {
                        case "RS" -> "SHA" + bits + "withRSA";
                        case "PS" -> "RSASSA-PSS";
                        case "ES" -> "SHA" + bits + "withECDSAinP1363Format";
                        default -> "Ed25519";
                    });
            if (algorithm.startsWith("PS")) {
                String hash = "SHA-" + bits;
                signature.setParameter(
                        new PSSParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), Integer.parseInt(bits) / 8, 1));
            }
            signature.initSign(pair.getPrivate());
            signature.update(input.getBytes(UTF_8));
            return encode(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String encode(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
