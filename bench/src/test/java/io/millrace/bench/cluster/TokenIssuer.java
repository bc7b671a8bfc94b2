package io.millrace.bench.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;

/** An identity provider with one Ed25519 key. It signs JWTs and serves its JWKS. */
final class TokenIssuer implements HttpHandler {
    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();
    private static final int KEY_BYTES = 32;

    private final KeyPair key;

    TokenIssuer() throws GeneralSecurityException {
        key = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    }

    String token(String issuer, String audience) throws GeneralSecurityException {
        long expiry = Instant.now().plus(Duration.ofHours(1)).getEpochSecond();
        String claims = "{'iss':'%s','aud':'%s','exp':%d}".formatted(issuer, audience, expiry);
        String signed = BASE64.encodeToString(json("{'alg':'EdDSA'}")) + "." + BASE64.encodeToString(json(claims));
        Signature signature = Signature.getInstance("Ed25519");
        signature.initSign(key.getPrivate());
        signature.update(signed.getBytes(UTF_8));
        return signed + "." + BASE64.encodeToString(signature.sign());
    }

    @Override
    public void handle(HttpExchange exchange) throws IOException {
        byte[] x509 = key.getPublic().getEncoded();
        String point = BASE64.encodeToString(Arrays.copyOfRange(x509, x509.length - KEY_BYTES, x509.length));
        byte[] jwks = json("{'keys':[{'kty':'OKP','crv':'Ed25519','x':'" + point + "'}]}");
        try (exchange) {
            exchange.sendResponseHeaders(200, jwks.length);
            exchange.getResponseBody().write(jwks);
        }
    }

    private static byte[] json(String singleQuoted) {
        return singleQuoted.replace('\'', '"').getBytes(UTF_8);
    }
}
