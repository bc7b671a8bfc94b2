package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(CleanState.class)
final class JwtAuthIT {
    private static final String AUTHORIZATION = "authorization";
    private static final String CHALLENGE = "www-authenticate";
    private static final TestSigner FIRST = TestSigner.of("RS256", "first");
    private static final TestSigner SECOND = TestSigner.of("ES256", "second");
    private static final String ANN = FIRST.token(TestSigner.claims("'sub':'ann'"));
    private static final String BOB = SECOND.token(TestSigner.claims("'sub':'bob'"));

    @TempDir
    private Path directory;

    private RecordingBackend app;
    private RecordingBackend provider;
    private TestNode node;

    @BeforeEach
    void startBackends() throws Exception {
        app = RecordingBackend.start(BackendScript.http(request ->
                Answers.ok(request.fields().all("X-User") + request.text(), "Cache-Control: max-age=60\r\n")));
        provider = RecordingBackend.start(publishing(TestSigner.jwks(FIRST)));
    }

    /** Closes each connection, because a new script applies only to new ones. */
    private static BackendScript publishing(String body) {
        return BackendScript.once(Answers.ok(body, "Connection: close\r\n"));
    }

    @AfterEach
    void stop() throws Exception {
        if (node != null) {
            node.close();
        }
        provider.close();
        app.close();
    }

    private String url() {
        return "http://" + provider.address() + "/jwks";
    }

    private String config(String keys) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    access-log: { to: "LOG", format: "%{path} %{status} %{user} %{claim.org.name}" }
                    auth: { jwt: { issuer: me, audience: [ shop, till ], KEYS } }
                    request-headers: { set: { X-User: "%{claim.sub}" } }
                    routes:
                      - { match: { path: /open }, pool: app, auth: off }
                      - { match: { path: /cached }, pool: app, cache: on }
                      - match: { path: /admin }
                        pool: app
                        auth:
                          jwt: { issuer: me, audience: "*", KEYS, scopes: [ read, write ], claims: { org.roles: [ ops, admin ], sub: "*" } }
                      - pool: app
                pools: [ { name: app, endpoints: [ "APP" ] } ]
                """.replace("KEYS", keys)
                .replace("LOG", directory.resolve("log").toString())
                .replace("APP", app.address());
    }

    private void start(String more) throws Exception {
        node = TestNode.start(config("keys: \"" + url() + "\"" + more));
    }

    private EachVersion.Reply get(String path, String token) {
        try {
            return EachVersion.HTTP_1.get(node, path, AUTHORIZATION, "Bearer " + token, "x-user", "root");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private int status(String token) {
        return get("/", token).status();
    }

    @Test
    void theDefaultLogLineTellsAnExpiredTokenFromAWrongAudience() throws Exception {
        node = TestNode.start(config("keys: \"" + url() + "\"").replaceFirst(", format: \".*\"", ""));
        String expired = get("/", FIRST.token("{'iss':'me','aud':'till','exp':1}"))
                .headers()
                .get("x-request-id");
        String foreign = get("/", FIRST.token("{'iss':'me','aud':'x','exp':9999999999}"))
                .headers()
                .get("x-request-id");
        node.close();

        assertThat(Files.readAllLines(directory.resolve("log")))
                .satisfiesExactlyInAnyOrder(
                        line -> assertThat(line).contains(expired, "auth_denied", "\"reason\":\"expired\""),
                        line -> assertThat(line).contains(foreign, "auth_denied", "\"reason\":\"audience\""));
    }

    private double failures() {
        return node.meter("millrace.jwt.keys.failures", "keys", url());
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void admitsOnlyAValidToken(EachVersion http) throws Exception {
        start("");
        assertThat(http.get(node, "/", AUTHORIZATION, "Bearer " + ANN, "x-user", "root")
                        .body())
                .isEqualTo("[ann]");
        assertThat(http.get(node, "/", AUTHORIZATION, "bEARER  " + ANN).body()).isEqualTo("[ann]");
        assertThat(node.meter("millrace.jwt.signature.checks")).isOne();

        for (String none : List.of("Basic YTpi", "Bearer", "Bearer" + ANN)) {
            EachVersion.Reply reply = http.get(node, "/", AUTHORIZATION, none);
            assertThat(reply.status()).isEqualTo(401);
            assertThat(reply.headers()).containsEntry(CHALLENGE, "Bearer realm=\"api\"");
        }
        EachVersion.Reply expired =
                http.get(node, "/", AUTHORIZATION, "Bearer " + FIRST.token("{'iss':'me','aud':'till','exp':1}"));
        assertThat(expired.status()).isEqualTo(401);
        assertThat(expired.headers().get(CHALLENGE)).contains("error=\"invalid_token\"", "expired");
        assertThat(http.get(node, "/", AUTHORIZATION, "Bearer " + ANN, AUTHORIZATION, "Bearer x")
                        .status())
                .isEqualTo(401);
        assertThat(http.get(node, "/").status()).isEqualTo(401);
        assertThat(node.meter("millrace.policy.actions", "policy", "auth", "outcome", "denied"))
                .isEqualTo(6);
        assertThat(node.meter("millrace.jwt.refusals", "reason", "expired")).isOne();
    }

    @Test
    void aMissingScopeOrClaimIsForbidden() throws Exception {
        start("");
        String admin = "'sub':'ann','org':{'roles':['dev','admin']},";
        assertThat(get("/admin", FIRST.token(TestSigner.claims(admin + "'scope':'write read'")))
                        .status())
                .isEqualTo(200);
        assertThat(get("/admin", FIRST.token(TestSigner.claims(admin + "'scp':['read','write']")))
                        .status())
                .isEqualTo(200);

        EachVersion.Reply reader = get("/admin", FIRST.token(TestSigner.claims(admin + "'scope':'read writer'")));
        assertThat(reader.status()).isEqualTo(403);
        assertThat(reader.headers().get(CHALLENGE)).contains("error=\"insufficient_scope\"", "scope=\"read write\"");
        for (String claims : List.of("'sub':'a','org':{'roles':['dev,admin']}", "'sub':'a'", "'org':{'roles':'ops'}")) {
            assertThat(get("/admin", FIRST.token(TestSigner.claims(claims + ",'scope':'read write'")))
                            .status())
                    .as(claims)
                    .isEqualTo(403);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "rate-limit: { by: { claim: sub }, rate: 1/h }"})
    void aRateLimitByClaimFollowsAuthentication(String ofListener) throws Exception {
        provider.script(publishing(TestSigner.jwks(FIRST, SECOND)));
        node = TestNode.start("""
          listeners:
            - name: web
              bind: 127.0.0.1:0
              protocol: http
              %s
              routes:
                - pool: app
                  auth: { jwt: { issuer: me, audience: shop, keys: "%s" } }
                  %s
          pools: [ { name: app, endpoints: [ "%s" ] } ]
          """.formatted(
                        ofListener,
                        url(),
                        ofListener.isEmpty() ? "rate-limit: { by: { claim: sub }, rate: 1/h }" : "",
                        app.address()));
        String forgedAnn = TestSigner.of("ES256", "second").token(TestSigner.claims("'sub':'ann'"));
        String nobody = FIRST.token(TestSigner.claims("'name':'x'"));

        assertThat(Stream.of(forgedAnn, ANN, BOB, nobody, ANN, BOB, nobody).map(this::status))
                .containsExactly(401, 200, 200, 200, 429, 429, 429);
    }

    @Test
    @ExpectedLog("jwt keys .*: status 503; the last keys stay in use")
    void theKeysSurviveUpgradesDuringAnOutage() throws Exception {
        try (UpgradedNode upgraded =
                new UpgradedNode(directory, "node: { workers: 1 }\n" + config("keys: \"" + url() + "\""))) {
            for (int process = 0; process < 3; process++) {
                if (process > 0) {
                    provider.script(BackendScript.once("HTTP/1.1 503 Down\r\nContent-Length: 0\r\n\r\n"));
                    upgraded.upgrade();
                }
                try (RawClient client =
                        RawClient.connect(upgraded.node().addresses("web").get(0))) {
                    assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer " + ANN + "\r\n\r\n")
                                    .text())
                            .isEqualTo("[ann]");
                }
            }
        }
    }

    @Test
    void claimsStayTextInAHeaderAndAClientCannotSupplyOne() throws Exception {
        start("");
        Map<String, String> expected = Map.of(
                "'a\\r\\nX-Admin: 1\\u0000'",
                "a%0D%0AX-Admin: 1%00",
                "' root '",
                "%20root%20",
                "'%20root%20'",
                "%2520root%2520",
                "['a,b',7,true,{'c':1},null]",
                "a%2Cb,7,true",
                "1.50",
                "1.5",
                "9007199254740993",
                "9007199254740993",
                "123456789012345678901",
                "",
                "{'a':1}",
                "",
                "null",
                "");
        expected.forEach((json, text) -> assertThat(get("/", FIRST.token(TestSigner.claims("'sub':" + json)))
                        .body())
                .as(json)
                .isEqualTo("[" + text + "]"));
        assertThat(get("/open", ANN).body()).isEqualTo("[]");

        get("/", FIRST.token(TestSigner.claims("'sub':'Zoë'")));
        assertThat(app.connections())
                .anyMatch(connection -> connection
                        .received()
                        .contains("X-User: " + new String("Zoë".getBytes(UTF_8), ISO_8859_1) + "\r\n"));
    }

    @Test
    void pipelinedRequestsWaitAndTheLogHasClaimsButNoToken() throws Exception {
        start("");
        String token = FIRST.token(TestSigner.claims("'sub':'ann','org':{'name':'mill'}"));
        try (RawClient client = node.connect()) {
            String post = "POST PATH HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer " + token
                    + "\r\nContent-Length: 2\r\n\r\nhi";
            client.send(post.replace(" PATH ", " /a ") + post.replace(" PATH ", " /open "));
            assertThat(client.response().text()).isEqualTo("[ann]hi");
            assertThat(client.response().text()).isEqualTo("[]hi");
        }
        assertThat(status(token + "A")).isEqualTo(401);
        node.close();

        assertThat(Files.readAllLines(directory.resolve("log")))
                .containsExactlyInAnyOrder("/a 200 ann mill", "/open 200 - -", "/ 401 - -");
        assertThat(CapturedLog.attached().lines())
                .noneMatch(line -> line.message().contains("eyJ"));
    }

    @Test
    void theResponseCacheDoesNotShareAResponseBetweenUsers() throws Exception {
        provider.script(publishing(TestSigner.jwks(FIRST, SECOND)));
        start("");

        assertThat(get("/cached", ANN).body()).isEqualTo("[ann]");
        assertThat(get("/cached", BOB).body()).isEqualTo("[bob]");
    }

    @Test
    void aNewKeyIsFetchedAtOnceButAFloodOfUnknownOnesIsNot() throws Exception {
        start("");
        assertThat(status(ANN)).isEqualTo(200);
        provider.script(publishing(TestSigner.jwks(FIRST, SECOND)));
        assertThat(status(BOB)).isEqualTo(200);

        long startNanos = System.nanoTime();
        try (RawClient flood = node.connect()) {
            for (int i = 0; i < 200; i++) {
                String token = TestSigner.of("HS256", "k" + i).token(TestSigner.claims(""));
                assertThat(flood.exchange("GET / HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer " + token + "\r\n\r\n")
                                .status())
                        .isEqualTo(401);
            }
        }
        long intervals = (System.nanoTime() - startNanos) / WatchedKeys.DEMAND_INTERVAL_NANOS;
        assertThat(provider.connections()).hasSizeLessThanOrEqualTo(3 + (int) intervals);
        assertThat(status(ANN)).isEqualTo(200);
        assertThat(node.meter("millrace.jwt.signature.checks")).isEqualTo(2);
    }

    @Test
    @ExpectedLog("jwt keys .*: no usable key")
    void aWithdrawnKeyInvalidatesItsCachedTokens() throws Exception {
        provider.script(publishing(TestSigner.jwks(FIRST, SECOND)));
        start(", refresh: 100ms");
        assertThat(List.of(status(ANN), status(BOB))).containsOnly(200);

        provider.script(publishing(TestSigner.jwks(SECOND)));
        Await.until("the first key is gone", () -> status(ANN) == 401);
        assertThat(status(BOB)).isEqualTo(200);
        assertThat(node.meter("millrace.jwt.signature.checks")).isEqualTo(2);

        provider.script(publishing(TestSigner.jwks()));
        Await.until("all keys are gone", () -> status(BOB) == 503);
    }

    @Test
    @ExpectedLog("jwt keys .*; the last keys stay in use")
    void anOutageKeepsTheKeysAlsoAcrossAReload() throws Exception {
        start(", refresh: 100ms");
        assertThat(status(ANN)).isEqualTo(200);
        provider.script(publishing("<html>maintenance</html>"));
        Await.until("two failed reads", () -> failures() >= 2);
        assertThat(CapturedLog.attached().lines())
                .filteredOn(line -> line.message().contains("not a JWKS"))
                .hasSize(1);
        assertThat(problems()).singleElement().asString().startsWith("WARNING jwt keys");

        provider.refuse();
        node.reload(config("keys: \"" + url() + "\", refresh: 150ms"));
        assertThat(status(FIRST.token(TestSigner.claims("'sub':'new'")))).isEqualTo(200);
        assertThat(status(ANN)).isEqualTo(200);
        assertThat(node.meter("millrace.jwt.signature.checks")).isEqualTo(2);
        assertThat(failures()).isGreaterThanOrEqualTo(2);

        provider.script(publishing(TestSigner.jwks(FIRST, SECOND)));
        provider.comeBack();
        Await.until("the new key", () -> node.meter("millrace.jwt.keys") == 2);
    }

    @Test
    @ExpectedLog("jwt keys .*: status 500; requests with a token get 503")
    void aProviderThatIsDownAtTheStartGives503UntilItReturns() throws Exception {
        provider.script(BackendScript.once("HTTP/1.1 500 Down\r\nContent-Length: 0\r\n\r\n"));
        start("");
        assertThat(status(ANN)).isEqualTo(503);
        assertThat(get("/open", ANN).status()).isEqualTo(200);
        assertThat(problems())
                .containsExactly("CRITICAL jwt keys " + url() + ": status 500; requests with a token get 503");

        provider.script(publishing(TestSigner.jwks(FIRST)));
        Await.until(Duration.ofSeconds(30), () -> "the keys", () -> status(ANN) == 200);
        Await.until("no problem", () -> problems().isEmpty());
    }

    private List<String> problems() {
        JwtStatusMember member = new JwtStatusMember();
        return member.problems(member.read(node.node().context())).stream()
                .map(problem -> problem.severity() + " " + problem.text())
                .toList();
    }

    @Test
    void theQueryOfAKeyUrlIsNotShown() {
        assertThat(((ConfigReader.Valid) ConfigReader.read("t.yaml", config("keys: \"" + url() + "?key=hunter2\"")))
                        .text()
                        .withoutSecrets()
                        .toString())
                .contains("audience")
                .doesNotContain("hunter2");
    }

    @Test
    void aChangedFileTakesEffectWithoutAReload() throws Exception {
        Path file = Files.writeString(directory.resolve("keys"), FIRST.pem());
        node = TestNode.start(config("keys: \"" + file + "\", refresh: 100ms"));
        assertThat(status(ANN)).isEqualTo(200);

        Files.move(Files.writeString(directory.resolve("next"), SECOND.pem()), file, StandardCopyOption.ATOMIC_MOVE);
        Await.until("the old key is gone", () -> status(ANN) == 401);
        assertThat(status(BOB)).isEqualTo(200);
    }

    @Test
    @ExpectedLog("jwt keys https:.*certification path")
    void anHttpsProviderMustHaveATrustedCertificate() throws Exception {
        X509Bundle server = Certificates.ecdsa("127.0.0.1");
        try (RecordingBackend secure = RecordingBackend.startTls(
                TlsClients.context(server.toKeyManagerFactory().getKeyManagers()),
                BackendScript.ok(TestSigner.jwks(FIRST)))) {
            String keys = "keys: \"https://" + secure.address() + "/\"";
            node = TestNode.start(config(keys));
            assertThat(status(ANN)).isEqualTo(503);

            node.reload(config(keys + ", ca-file: \""
                    + Certificates.writeAuthority(directory, "ca", Certificates.authority()) + "\""));
            assertThat(status(ANN)).isEqualTo(200);
        }
    }

    @Test
    void noThreadOrConnectionOutlivesTheConfiguration() throws Exception {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        start(", refresh: 100ms");
        assertThat(status(ANN)).isEqualTo(200);
        CountDownLatch hanging = new CountDownLatch(1);
        CountDownLatch closed = new CountDownLatch(1);
        provider.script(connection -> {
            hanging.countDown();
            connection.ending();
            closed.countDown();
        });
        Await.passed(hanging);
        assertThat(status(FIRST.token(TestSigner.claims("'sub':'new'")))).isEqualTo(200);

        node.reload("""
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: app } ]
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(app.address()));
        Await.passed(closed);
        Await.until(
                "the threads end",
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> !before.contains(thread)
                                && thread.getName().matches("millrace-(jwt|http).*|HttpClient.*")));
        assertThat(node.meters()).doesNotContain("millrace.jwt");
    }

    @Test
    @ExpectedLog("jwt keys")
    void aDownloadIsLimitedInSize() {
        provider.script(publishing("x".repeat(KeyLocation.MAX_KIBIBYTES * 1024 + 1)));
        assertThat(failureOfADownload()).isEqualTo("the response is larger than 1024 KiB");
    }

    @Test
    @Tag("lab")
    @ExpectedLog("jwt keys")
    void aDownloadIsLimitedInTime() {
        provider.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{"));
        assertThat(failureOfADownload()).isEqualTo("timed out");
    }

    private String failureOfADownload() {
        KeySource source = new KeySource(new KeyLocation.Url(URI.create(url())), List.of(), Duration.ofHours(1));
        try (WatchedKeys keys = new WatchedKeys(source, null, new OutgoingHttp(), System::nanoTime, download -> {})) {
            keys.demand(KeySet.EMPTY).orTimeout(30, TimeUnit.SECONDS).join();
            return keys.report().failure();
        }
    }
}
