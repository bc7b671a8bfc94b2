package io.millrace.proxy.feature.policy.auth;

import static io.millrace.proxy.testing.EachVersion.HTTP_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A header that one route fills from a login cannot be forged on another. */
@ExtendWith(CleanState.class)
final class LoginHeadersIT {
    private static final String FORWARD = "auth: { forward: { pool: sso, copy-headers: [ Remote-User ] } }";
    private static final String BASIC = "auth: { basic: { users: 'sample:$apr1$sample$A47mHn0dG9JsQkFD40wEG/' } }";

    private final List<WireRequest> received = new CopyOnWriteArrayList<>();

    @TempDir
    private Path directory;

    @AutoClose
    private TestNode node;

    @AutoClose
    private RecordingBackend app;

    @AutoClose
    private RecordingBackend sso;

    @AutoClose
    private Http2Backend multiplexed;

    @BeforeEach
    void startBackends() throws Exception {
        app = RecordingBackend.start(BackendScript.http(request -> {
            received.add(request);
            return Answers.ok("");
        }));
        sso = RecordingBackend.start(BackendScript.http(request -> Answers.ok("", "Remote-User: ann\r\n")));
        multiplexed = Http2Backend.start(call -> call.ok(""));
    }

    private String file(String login, String... otherRoutes) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    underscore-names: allow
                    forwarded: { trusted-proxies: [ 127.0.0.1 ] }
                    access-log: { to: '%s', format: '%%{dropped_headers}' }
                    routes: [ { match: { path: /account }, pool: app, %s }, %s ]
                pools:
                  - { name: app, endpoints: [ "%s" ] }
                  - { name: sso, endpoints: [ "%s" ] }
                  - { name: h2, upstream-protocol: h2, endpoints: [ "%s" ] }
                """.formatted(
                        directory.resolve("access.log"),
                        login,
                        String.join(", ", otherRoutes),
                        app.address(),
                        sso.address(),
                        multiplexed.address());
    }

    private static List<String> users(Fields fields) {
        return Stream.of("Remote-User", "Remote_User", "Remote.User")
                .flatMap(name -> fields.all(name).stream())
                .toList();
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void noRouteForwardsTheClientsHeader(EachVersion http) throws Exception {
        node = TestNode.start(1, file(FORWARD, "{ match: { path: /h2 }, pool: h2 }", "{ pool: app }"));
        for (String path : List.of("/", "/account", "/h2")) {
            http.get(node, path, "remote-user", "root", "remote_user", "root", "remote.user", "root", "x-other", "1");
        }

        assertThat(received).map(request -> users(request.fields())).containsExactly(List.of(), List.of("ann"));
        assertThat(received.get(0).fields().all("X-Other")).containsExactly("1");
        assertThat(multiplexed.calls().get(0).fields().toString())
                .contains("x-other")
                .doesNotContain("root");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                BASIC + ", request-headers: { set: { Remote-User: 'staff:%{user}' } }",
                BASIC + ", request-headers: { add: { remote-user: '%{user}' } }",
                BASIC + ", request-headers: { default: { Remote-User: '%{user}' } }",
                "request-headers: { set: { Remote-User: '%{client_name}' } }",
                "auth: { jwt: { issuer: i, audience: a, keys: KEYS } },"
                        + " request-headers: { set: { Remote-User: '%{claim.sub}' } }",
                "auth: { forward: { pool: sso, copy-headers: [ X-Id ] } },"
                        + " request-headers: { set: { Remote-User: '%{header.X-Id}' } }"
            })
    void everySourceOfAnIdentityCountsFromTheReloadThatAddsItToTheOneThatRemovesIt(String login) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        String key = Base64.getMimeEncoder()
                .encodeToString(generator.generateKeyPair().getPublic().getEncoded());
        Path keys = Files.writeString(
                directory.resolve("keys.pem"),
                "-----BEGIN PUBLIC KEY-----\n" + key + "\n-----END PUBLIC KEY-----\n",
                US_ASCII);
        String without = file("request-headers: { set: { Remote-User: guest } }", "{ pool: app }");
        node = TestNode.start(1, without);
        HTTP_1.get(node, "/", "remote-user", "root");
        node.reload(file(login.replace("KEYS", keys.toString()), "{ pool: app }"));
        HTTP_1.get(node, "/", "remote-user", "root");
        node.reload(without);
        HTTP_1.get(node, "/", "remote-user", "root");

        assertThat(received)
                .map(request -> users(request.fields()))
                .containsExactly(List.of("root"), List.of(), List.of("root"));
    }

    @Test
    void credentialsAndForwardingHeadersStay() throws Exception {
        String copied = "Authorization, Cookie, X-Api-Key, X-Forwarded-For";
        node = TestNode.start(1, file(FORWARD.replace("Remote-User", copied), "{ pool: app }"));
        HTTP_1.get(node, "/", "authorization", "a", "cookie", "b", "x-api-key", "c", "x-forwarded-for", "192.0.2.1");

        assertThat(copied.split(", ", -1))
                .extracting(received.get(0).fields()::one)
                .containsExactly("a", "b", "c", "192.0.2.1, 127.0.0.1");
    }

    @Test
    void matchesVariablesAndLimitsDoNotSeeIt() throws Exception {
        node = TestNode.start(
                1,
                file(
                        FORWARD,
                        "{ match: { headers: { Remote-User: root } }, respond: { body: matched } }",
                        "{ respond: { body: 'as %{header.Remote-User}.' },"
                                + " rate-limit: { rate: 1/h, burst: 1, by: { header: Remote-User } } }"));

        assertThat(HTTP_1.get(node, "/", "remote-user", "root").body()).isEqualTo("as .");
        assertThat(HTTP_1.get(node, "/", "remote-user", "other").status()).isEqualTo(429);
        Path log = directory.resolve("access.log");
        Await.until("two lines", () -> log.toFile().length() == 2L * "remote-user:login\n".length());
        assertThat(Files.readAllLines(log)).containsOnly("remote-user:login");
    }

    @Test
    void mirrorsCacheFetchesAndOtherLoginServicesDoNotGetIt() throws Exception {
        node = TestNode.start(
                1,
                file(
                        FORWARD,
                        "{ match: { path: /mirrored }, pool: sso, mirror: { pool: app } }",
                        "{ match: { path: /cached }, pool: app, cache: on }",
                        "{ match: { path: /asked }, pool: sso, auth: { forward: { pool: app } } }"));
        for (String path : List.of("/mirrored", "/cached", "/asked")) {
            HTTP_1.get(node, path, "remote-user", "root");
        }

        Await.until("three requests", () -> received.size() == 3);
        assertThat(received).flatMap(request -> users(request.fields())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{ pool: app }", "{ pool: app, buffering: on }"})
    void itIsNoTrailerEither(String route) throws Exception {
        node = TestNode.start(1, file(FORWARD, route));
        node.exchange("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
                + "1\r\nx\r\n0\r\nRemote-User: root\r\nX-Sum: 1\r\nremote_user: root\r\n\r\n");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, Http2Client.request("POST", "/"))
                    .data(1, false, "x")
                    .headers(1, true, "remote-user", "root")
                    .answer(1);
        }

        assertThat(received).map(WireRequest::text).containsExactly("x", "x");
        assertThat(received).flatMap(request -> users(request.trailers())).isEmpty();
        assertThat(received.get(0).trailers().all("X-Sum")).containsExactly("1");
    }

    @Test
    void aRouteCanSetItOrPassItOnByName() throws Exception {
        String passes = "request-headers: { set: { Remote-User: '%{header.Remote-User}' } }";
        node = TestNode.start(
                1,
                file(
                        FORWARD + ", " + passes,
                        "{ match: { path: /passed }, pool: app, " + passes + " }",
                        "{ pool: app, request-headers: { default: { Remote-User: guest } } }"));
        for (String path : List.of("/account", "/passed", "/")) {
            HTTP_1.get(node, path, "remote-user", "root");
        }

        assertThat(received).flatMap(request -> users(request.fields())).containsExactly("ann", "root", "guest");
    }
}
