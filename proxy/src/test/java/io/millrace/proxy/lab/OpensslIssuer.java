package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.stream.Stream;

/** An identity provider whose key and signatures are made by the openssl command. */
final class OpensslIssuer {
    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final String key;

    OpensslIssuer(Path keyFile) throws Exception {
        key = keyFile.toString();
        openssl("", "genrsa", "-out", key, "2048");
    }

    private static ClientRun openssl(String input, String... arguments) throws Exception {
        ClientRun run = ClientRun.of(
                input.getBytes(StandardCharsets.UTF_8),
                Stream.concat(Stream.of("openssl"), Stream.of(arguments)).toArray(String[]::new));
        assertThat(run.exit()).as(run.toString()).isZero();
        return run;
    }

    private static String encode(String text) {
        return BASE64.encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    byte[] jwks() throws Exception {
        String modulus = openssl("", "rsa", "-in", key, "-noout", "-modulus")
                .text()
                .strip()
                .replace("Modulus=", "");
        return """
                {"keys":[{"kty":"RSA","kid":"one","use":"sig","e":"AQAB","n":"%s"}]}""".formatted(BASE64.encodeToString(HexFormat.of().parseHex(modulus)))
                .getBytes(StandardCharsets.UTF_8);
    }

    /** An Authorization header with an RS256 token. */
    String authorization(String subject, String scope, Duration lifetime) throws Exception {
        String claims =
                """
                {"iss":"https://id.example.com","aud":"shop","sub":"%s","scope":"%s","exp":%d}""".formatted(subject, scope, Instant.now().plus(lifetime).getEpochSecond());
        String signed = encode("{\"alg\":\"RS256\",\"kid\":\"one\"}") + "." + encode(claims);
        return "Authorization: Bearer " + signed + "."
                + BASE64.encodeToString(
                        openssl(signed, "dgst", "-sha256", "-sign", key).output());
    }
}
