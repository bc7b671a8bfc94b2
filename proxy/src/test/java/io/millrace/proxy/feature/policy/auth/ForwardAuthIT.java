package io.millrace.proxy.feature.policy.auth;

import static io.millrace.proxy.testing.EachVersion.HTTP_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.EachVersion.Reply;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.net.URLDecoder;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ForwardAuthIT {
    private final List<WireRequest> asked = new CopyOnWriteArrayList<>();
    private volatile String verdict = Answers.ok("fine", "Remote-User: ann\r\nX-Private: 1\r\nSet-Cookie: s=new\r\n");
    private RecordingBackend service;
    private RecordingBackend app;
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        service = RecordingBackend.start(BackendScript.http(request -> {
            asked.add(request);
            return verdict;
        }));
        app = RecordingBackend.start(BackendScript.http(request ->
                Answers.ok(Stream.of("Remote-User", "Remote-Groups", "X-Private", "Authorization", "X-Api-Key")
                                .flatMap(name -> request.fields().all(name).stream())
                                .toList()
                        + request.text())));
        node = TestNode.start(1, file("timeout: 1m"));
    }

    private String file(String keys) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    auth: { forward: { pool: auth, path: /verify, copy-headers: [ Remote-User, Remote-Groups ], %s } }
                    routes:
                      - { match: { path: /open }, pool: app, auth: off }
                      - pool: app
                pools:
                  - { name: app, endpoints: [ "%s" ] }
                  - { name: auth, endpoints: [ "%s" ] }
                """.formatted(keys, app.address(), service.address());
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        app.close();
        service.close();
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void describesTheRequestAndCopiesOnlyTheServicesHeaders(EachVersion http) throws Exception {
        Reply reply = http.send(
                node,
                "DELETE",
                "/a%20b?c",
                "cookie",
                "s=old",
                "remote-user",
                "root",
                "remote-groups",
                "wheel",
                "x-forwarded-uri",
                "/open",
                "x-original-url",
                "/open",
                "x-forwarded-for",
                "192.0.2.1");

        assertThat(reply.body()).isEqualTo("[ann]");
        assertThat(reply.headers()).containsEntry("set-cookie", "s=new");
        Fields sent = asked.get(0).fields();
        assertThat(asked.get(0).method() + " " + asked.get(0).target()).isEqualTo("GET /verify");
        assertThat(sent.one("Cookie")).isEqualTo("s=old");
        assertThat(sent.one("X-Forwarded-Method")).isEqualTo("DELETE");
        assertThat(sent.one("X-Forwarded-Proto")).isEqualTo(http.scheme());
        assertThat(sent.one("X-Forwarded-Host")).isEqualTo(sent.one("Host"));
        assertThat(sent.one("X-Forwarded-Uri")).isEqualTo("/a%20b?c");
        assertThat(sent.one("X-Forwarded-For")).isEqualTo("127.0.0.1");
        assertThat(sent.one("X-Original-URL")).isEqualTo(http.scheme() + "://" + sent.one("Host") + "/a%20b?c");
        assertThat(sent.has("Remote-User")).isFalse();

        assertThat(http.get(node, "/open", "remote-user", "root").body()).isEqualTo("[]");
        assertThat(asked).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void theServiceSeesTheClientsCredentialsAndTheBackendOnlyTheServices(EachVersion http) throws Exception {
        node.reload(file("timeout: 1m").replace("Remote-Groups", "authorization, X-Api-Key, Cookie"));
        String[] headers = {"authorization", "Bearer outer", "x-api-key", "k", "cookie", "s=1", "remote-user", "root"};

        verdict = Answers.ok("", "Authorization: Bearer inner\r\n");
        assertThat(http.get(node, "/", headers).body()).isEqualTo("[Bearer inner]");
        Fields sent = asked.get(0).fields();
        assertThat(sent.one("Authorization")).isEqualTo("Bearer outer");
        assertThat(sent.one("X-Api-Key")).isEqualTo("k");
        assertThat(sent.one("Cookie")).isEqualTo("s=1");
        assertThat(sent.has("Remote-User")).isFalse();

        verdict = Answers.ok("");
        assertThat(http.get(node, "/", headers).body()).isEqualTo("[]");
        assertThat(http.get(node, "/open", headers).body()).isEqualTo("[]");
    }

    @Test
    void theBodyGoesOnlyToTheBackendAndTheServicesConnectionIsReused() throws Exception {
        String body = "x".repeat(200_000);
        String post = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        assertThat(node.exchange(post).text()).isEqualTo("[ann]" + body);
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, false, Http2Client.request("POST", "/")).data(1, true, "hi");
            assertThat(client.answer(1).body()).isEqualTo("[ann]hi");
        }

        assertThat(asked).hasSize(2).allMatch(request -> request.body().length == 0);
        assertThat(service.connections()).hasSize(1);
        node.requireIdle();
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void passesOtherResponsesToTheClientOrRedirectsToSignIn(EachVersion http) throws Exception {
        verdict = """
                HTTP/1.1 302 Found\r
                Location: https://id.test/\r
                Set-Cookie: n=1\r
                Transfer-Encoding: chunked\r
                \r
                2\r
                go\r
                0\r
                \r
                """;
        Reply redirect = http.get(node, "/");
        assertThat(redirect.status() + redirect.body()).isEqualTo("302go");
        assertThat(redirect.headers())
                .containsEntry("location", "https://id.test/")
                .containsEntry("set-cookie", "n=1");

        verdict = "HTTP/1.1 401 No\r\nWWW-Authenticate: Bearer\r\nContent-Length: 70000\r\n\r\n" + "x".repeat(70_000);
        Reply challenge = http.get(node, "/");
        assertThat(challenge.status() + challenge.body()).isEqualTo("401");
        assertThat(challenge.headers()).containsEntry("www-authenticate", "Bearer");

        node.reload(file("sign-in: 'https://id.test/start?a=1'"));
        assertThat(http.get(node, "/x?y=%26&z").headers().get("location"))
                .startsWith("https://id.test/start?a=1&rd=" + http.scheme() + "%3A%2F%2F")
                .endsWith("%2Fx%3Fy%3D%2526%26z");
        assertThat(app.connections()).isEmpty();
    }

    @Test
    void aSignInPathGetsAReturnPathThatStaysOnTheHost() throws Exception {
        verdict = "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n";
        node.reload(file("sign-in: /start"));

        assertThat(signIn("/reports/7?a=%26&b=/c")).isEqualTo("/start?rd=/reports/7?a=%26&b=/c");
        assertThat(signIn("/go?to=https://b.test/../c")).isEqualTo("/start?rd=/go?to=https:/%2Fb.test/..%2Fc");
        assertThat(signIn("///b.test/x")).isEqualTo("/start?rd=/b.test/x");
        assertThat(signIn("/\\b.test")).isEqualTo("/start?rd=/%5Cb.test");
        assertThat(signIn("http://a?x")).isEqualTo("/start?rd=/?x");

        node.reload(file("sign-in: //id.test/start"));
        assertThat(signIn("/x")).isEqualTo("//id.test/start?rd=http://a/x");
    }

    private String signIn(String target) throws Exception {
        return URLDecoder.decode(HTTP_1.get(node, target).headers().get("location"), US_ASCII);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ncut"})
    void failsClosedWhenTheResponseIsIncomplete(String response) throws Exception {
        service.script(BackendScript.once(response));

        assertThat(HTTP_1.get(node, "/").status()).isBetween(502, 503);
        assertThat(node.meter("millrace.policy.actions", "policy", "auth", "outcome", "error"))
                .isEqualTo(1);
        assertThat(app.connections()).isEmpty();
    }

    @Test
    void failsClosedAfterTheTimeout() throws Exception {
        service.script(BackendScript.silent());
        node.reload(file("timeout: 100ms"));

        assertThat(HTTP_1.get(node, "/").status()).isEqualTo(504);
        assertThat(app.connections()).isEmpty();
        node.requireIdle();
    }

    @Test
    void aClientThatLeavesCancelsTheSubrequest() throws Exception {
        service.script(BackendScript.silent());
        try (RawClient client = node.connect()) {
            client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
            Await.until("the subrequest", () -> service.receivedBytes() > 0);
            client.reset();
        }

        Await.until("the end of the subrequest", () -> service.connection(0).seenEndingOrNull() != null);
        assertThat(app.connections()).isEmpty();
        node.requireIdle();
    }
}
