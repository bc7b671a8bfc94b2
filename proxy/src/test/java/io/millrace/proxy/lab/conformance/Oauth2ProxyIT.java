package io.millrace.proxy.lab.conformance;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The manual's oauth2-proxy recipe with the real program and a fake OpenID provider, in a network namespace. */
@Tag("conformance")
final class Oauth2ProxyIT {

    @Test
    void aLoginEndsOnTheRequestedPage() throws Exception {
        new Shell(List.of("unshare", "-rn"))
                .run(
                        "ip link set lo up; exec \"$@\"",
                        Path.of(System.getProperty("java.home"), "bin", "java"),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Inside.class.getName(),
                        Programs.oauth2Proxy());
    }

    /** Runs inside the namespace, where fixed ports are free. A failed check ends the process with exit code 1. */
    static final class Inside {
        private static final String SITE = "http://127.0.0.1:8080";
        private static final String SETUP = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:8080
                    protocol: http
                    auth:
                      forward: { pool: oauth2-proxy, path: /oauth2/auth, copy-headers: [ X-Auth-Request-User ], sign-in: /oauth2/start }
                    routes:
                      - { match: { path: /oauth2/ }, pool: oauth2-proxy, auth: off }
                      - pool: app
                pools:
                  - { name: oauth2-proxy, endpoints: [ 127.0.0.1:4180 ] }
                  - { name: app, endpoints: [ "%s" ] }
                """;

        private Inside() {}

        public static void main(String[] arguments) throws Exception {
            Provider keys = new Provider();
            try (RecordingBackend provider = RecordingBackend.start(BackendScript.http(keys::respond));
                    RecordingBackend app = RecordingBackend.start(BackendScript.http(request ->
                            Answers.ok(request.fields().one("X-Auth-Request-User") + " " + request.target())));
                    ChildProcess proxy = oauth2Proxy(arguments[0], "http://" + provider.address());
                    TestNode node = TestNode.start(1, SETUP.formatted(app.address()))) {
                Await.until(
                        Duration.ofSeconds(30), () -> "oauth2-proxy listens: " + proxy.lines(), () -> responds(node));

                assertThat(logIn("/reports/7")).isEqualTo("ann /reports/7");
                assertThat(logIn("/a%20b/c%2Fd?x=1&y=%26")).isEqualTo("ann /a%20b/c%2Fd?x=1&y=%26");
                assertThat(logIn("/go?to=https://b.test/")).isEqualTo("ann /go?to=https:/%2Fb.test/");
                assertThat(logIn("//b.test/x")).isEqualTo("ann /b.test/x");
            }
        }

        private static boolean responds(TestNode node) {
            try {
                return node.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status() == 302;
            } catch (IOException notYet) {
                return false;
            }
        }

        private static ChildProcess oauth2Proxy(String program, String provider) throws Exception {
            return new ChildProcess(
                    Map.of(),
                    program,
                    "--http-address=127.0.0.1:4180",
                    "--reverse-proxy",
                    "--set-xauthrequest",
                    "--provider=oidc",
                    "--skip-oidc-discovery",
                    "--oidc-issuer-url=" + Provider.ISSUER,
                    "--login-url=" + provider + "/login",
                    "--redeem-url=" + provider + "/token",
                    "--oidc-jwks-url=" + provider + "/keys",
                    "--client-id=site",
                    "--client-secret=test",
                    "--email-domain=*",
                    "--cookie-secret=" + "x".repeat(32),
                    "--cookie-secure=false");
        }

        /** Follows all redirects as a browser without a session does, and returns the last body. */
        private static String logIn(String target) throws Exception {
            return Shell.HOST.run("\"$1\" -sSL -m 30 --noproxy '*' -b '' \"$2\"", Programs.curl(), SITE + target);
        }
    }

    /** An OpenID provider that logs everybody in as ann. */
    private static final class Provider {
        static final String ISSUER = "https://id.test";

        private final String keySet;
        private final String token;

        Provider() throws GeneralSecurityException {
            KeyPair pair = KeyPairGenerator.getInstance("RSA").generateKeyPair();
            keySet = "{\"keys\":[{\"kty\":\"RSA\",\"e\":\"AQAB\",\"n\":\"%s\"}]}"
                    .formatted(base64(
                            ((RSAPublicKey) pair.getPublic()).getModulus().toByteArray()));
            String claims = "{\"iss\":\"%s\",\"aud\":\"site\",\"sub\":\"ann\",\"email\":\"ann@id.test\",\"exp\":%s}"
                    .formatted(ISSUER, Instant.now().getEpochSecond() + 3600);
            String signed = base64("{\"alg\":\"RS256\"}".getBytes(US_ASCII)) + "." + base64(claims.getBytes(US_ASCII));
            Signature signature = Signature.getInstance("SHA256withRSA");
            signature.initSign(pair.getPrivate());
            signature.update(signed.getBytes(US_ASCII));
            token = "{\"access_token\":\"a\",\"token_type\":\"Bearer\",\"expires_in\":3600,\"id_token\":\"%s.%s\"}"
                    .formatted(signed, base64(signature.sign()));
        }

        String respond(WireRequest request) {
            if (request.target().startsWith("/login")) {
                String state = request.target().replaceFirst(".*[?&](state=[^&]*).*", "$1");
                return "HTTP/1.1 302 Found\r\nContent-Length: 0\r\nLocation: " + Inside.SITE
                        + "/oauth2/callback?code=c&" + state + "\r\n\r\n";
            }
            return Answers.ok(request.target().equals("/keys") ? keySet : token, "Content-Type: application/json\r\n");
        }

        private static String base64(byte[] bytes) {
            return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
        }
    }
}
