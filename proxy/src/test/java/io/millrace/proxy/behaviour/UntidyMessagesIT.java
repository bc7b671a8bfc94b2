package io.millrace.proxy.behaviour;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.testing.tls.TlsClients;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.StandardConstants;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages that are untidy but have only one meaning are served. The test's peers parse strictly, so they check the clean form. */
@ExtendWith(CleanState.class)
class UntidyMessagesIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\n";
    private static final String OK = Answers.ok("ok");
    private static final String CHUNKED = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    private static final String UPGRADE = POST + "Connection: Upgrade\r\nUpgrade: tcp\r\n";
    private static final String SWITCHED = "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n";

    @TempDir
    Path directory;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    private void start(BackendScript script) throws Exception {
        backend = RecordingBackend.start(script);
        node = TestNode.start(1, Setup.http(List.of("http2: { enabled: on }"), List.of(), backend.address()));
    }

    static Stream<Arguments> requests() {
        return Stream.of(
                Arguments.of("GET /?q=100% HTTP/1.1\r\nHost: a\r\n\r\n", "/?q=100% "),
                Arguments.of("GET http://a?%u20ac%z HTTP/1.1\r\nHost: a\r\n\r\n", "/?%u20ac%z "),
                Arguments.of("GET /|{[\"^ HTTP/1.1\r\nHost: a_b.example.\r\n\r\n", "/|{[\"^ "),
                Arguments.of("GET / HTTP/1.1\r\nHost: a:\r\n\r\n", "/ "),
                Arguments.of(POST + "Expect:\r\nContent-Length: 2\r\n\r\nhi", "/ hi"),
                Arguments.of(POST + "Transfer-Encoding: chunked\r\n\r\n2  \r\nhi\r\n0\t\r\n\r\n", "/ hi"),
                Arguments.of(POST + "Connection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 2\r\n\r\nhi", "/ hi"));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void aRequestIsForwarded(String request, String targetAndBody) throws Exception {
        start(BackendScript.http(seen -> Answers.ok(seen.target() + " " + seen.text())));
        assertThat(node.exchange(request).text()).isEqualTo(targetAndBody);
        assertThat(backend.connection(0).received()).doesNotContain("Expect", "h2c");
    }

    static Stream<Arguments> responses() {
        return Stream.of(
                Arguments.of("HTTP/1.1 999 Denied\r\nContent-Length: 2\r\n\r\nok", 999, "ok", true),
                Arguments.of(CHUNKED + "2  \r\nok\r\n0 \r\n\r\n", 200, "ok", true),
                Arguments.of(CHUNKED + "1   \r\nx\r\n".repeat(2000) + "0\r\n\r\n", 200, "x".repeat(2000), true),
                Arguments.of(CHUNKED + "1;a=bcd\r\nx\r\n".repeat(2000) + "0\r\n\r\n", 200, "x".repeat(2000), true),
                Arguments.of("HTTP/1.1 200\nA:\nB: c \r\nContent-Length: 2\n\nok", 200, "ok", false),
                Arguments.of("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\nok", 200, "ok", false),
                Arguments.of("\r\n" + OK, 200, "ok", false),
                Arguments.of(OK + "\r\n", 200, "ok", false),
                Arguments.of(Answers.chunked("ok") + "more", 200, "ok", false),
                Arguments.of(OK + Answers.ok("other"), 200, "ok", false),
                Arguments.of("HTTP/1.1 204 No Content\r\n\r\nbody", 204, "", false),
                Arguments.of("HTTP/1.1 204 No Content\r\nContent-Length: 4\r\n\r\n", 204, "", false),
                Arguments.of("HTTP/1.1 304 Not Modified\r\nContent-Length: 4\r\n\r\nbody", 304, "", false));
    }

    @ParameterizedTest(name = "[{index}]")
    @MethodSource("responses")
    void aResponseIsDeliveredToBothVersions(String response, int status, String body, boolean reused) throws Exception {
        start(BackendScript.http(request -> response));
        WireResponse first = node.exchange(GET);
        assertThat(first.status()).isEqualTo(status);
        assertThat(first.text()).isEqualTo(body);
        try (Http2Client client = Http2Client.connect(node.web())) {
            Http2Client.Answer second = client.get(1, "/").answer(1);
            assertThat(second.status()).isEqualTo(Integer.toString(status));
            assertThat(second.body()).isEqualTo(body);
            assertThat(second.resetCode()).isEqualTo(-1);
        }
        assertThat(backend.connections()).hasSize(reused ? 1 : 2);
    }

    @Test
    void aBodyAfterHeadIsDroppedWithItsConnection() throws Exception {
        start(BackendScript.ok("ok"));
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(GET).text()).isEqualTo("ok");
            client.send(GET.replace("GET", "HEAD"));
            assertThat(client.response("HEAD").status()).isEqualTo(200);
            assertThat(client.exchange(GET).text()).isEqualTo("ok");
        }
        Await.until("first connection closed", () -> backend.connection(0).seenEndingOrNull() != null);
    }

    @Test
    void aBodyAfterHeadFromAnHttp2BackendIsDropped() throws Exception {
        try (Http2Backend http2 = Http2Backend.start(call -> call.ok("ok"))) {
            node = TestNode.start(1, Setup.http(List.of(), List.of("upstream-protocol: h2"), http2.address()));
            try (RawClient client = node.connect()) {
                client.send(GET.replace("GET", "HEAD"));
                assertThat(client.response("HEAD").status()).isEqualTo(200);
                assertThat(client.exchange(GET).text()).isEqualTo("ok");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void twoResponsesOnAReusedConnectionReachNobody(boolean chunked) throws Exception {
        String stale = chunked ? Answers.chunked("sta", "le") : Answers.ok("stale");
        start(BackendScript.http(request -> request.target().equals("/") ? OK : stale + OK));
        node.exchange(GET);
        assertThat(node.exchange(GET.replace("/ ", "/two ")).status()).isEqualTo(502);
        node.exchange(GET);
        try (Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/two").answer(1).status()).isEqualTo("502");
        }
    }

    @Test
    void cookieCrumbsCountAsOneHeader() throws Exception {
        start(BackendScript.http(request -> Answers.ok(request.fields().one("cookie"))));
        List<String> crumbs =
                IntStream.range(0, 150).mapToObj(i -> "c" + i + "=v").toList();
        String[] pairs =
                crumbs.stream().flatMap(crumb -> Stream.of("cookie", crumb)).toArray(String[]::new);
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, true, Http2Client.request("GET", "/?q=100%", pairs));
            assertThat(client.answer(1).body()).isEqualTo(String.join("; ", crumbs));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: 2\r\n\r\nhi", "Transfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n"})
    void anUpgradeForwardsItsBodyAndThenTunnels(String framedBody) throws Exception {
        start(connection -> {
            String body = connection.requestOrNull().text();
            connection.send(SWITCHED.replace("Connection: Upgrade\r\n", "") + body);
            BackendScript.echo().serve(connection);
        });
        try (RawClient client = node.connect()) {
            client.send(UPGRADE + framedBody + "early");
            assertThat(client.reader().responseHead().status()).isEqualTo(101);
            assertThat(client.send("late").readExactly(11)).asString(US_ASCII).isEqualTo("hiearlylate");
        }
        assertThat(backend.connection(0).received()).contains("Upgrade: tcp");
    }

    @Test
    void anEarly101WaitsForTheWholeBody() throws Exception {
        start(connection -> {
            connection.reader().requestHeadOrNull();
            connection.send(SWITCHED + "<");
            BackendScript.echo().serve(connection);
        });
        try (RawClient client = node.connect()) {
            client.send(UPGRADE + "Content-Length: 4\r\n\r\nbo");
            Await.until(
                    "first part of the body",
                    () -> backend.connection(0).received().endsWith("bo"));
            assertThat(client.sendSeen("d").unreadBytes()).isZero();
            assertThat(client.send("y>").reader().responseHead().status()).isEqualTo(101);
            assertThat(client.readExactly(6)).asString(US_ASCII).isEqualTo("<body>");
        }
    }

    @Test
    void anEarlyChallengeToAnUploadKeepsBothConnections() throws Exception {
        start(connection -> {
            connection.reader().requestHeadOrNull();
            connection.send("HTTP/1.1 401 No\r\nWWW-Authenticate: NTLM abc\r\nContent-Length: 2\r\n\r\nno");
            connection.stream().readNBytes(4);
            BackendScript.ok("same connection").serve(connection);
        });
        try (RawClient client = node.connect()) {
            client.send(POST + "Authorization: NTLM one\r\nContent-Length: 4\r\n\r\nbo");
            Await.until(
                    "first part of the body",
                    () -> backend.connection(0).received().endsWith("bo"));
            assertThat(client.sendSeen("d").exchange("y").text()).isEqualTo("no");
            assertThat(client.exchange(POST + "Authorization: NTLM three\r\n\r\n")
                            .text())
                    .isEqualTo("same connection");
        }
    }

    @Test
    void anUpgradeThatHttp2CannotExpressGoesOverHttp1() throws Exception {
        Path ca = Certificates.writeAuthority(directory, "ca", Certificates.authority());
        try (Http2Backend both = Http2Backend.startTls(Certificates.ecdsa("127.0.0.1"), call -> call.ok("h2"))) {
            node = TestNode.start(1, Setup.http(List.of(), List.of("tls: { ca: " + ca + " }"), both.address()));
            assertThat(node.exchange(UPGRADE + "Content-Length: 2\r\n\r\nhi").text())
                    .isEqualTo("oldhi");
            assertThat(node.exchange(GET).text()).isEqualTo("h2");
        }
    }

    @Test
    void aServerNameWithAFinalDotIsPassedThroughByItsRoute() throws Exception {
        backend = RecordingBackend.start(BackendScript.echo());
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: tls-passthrough
                    routes: [ { match: { host: a.example.com }, pool: app } ]
                """ + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address())));
        byte[] hello = Hellos.hello().name("a.example.com.").record();
        try (RawClient client = node.connect()) {
            assertThat(client.send(hello).readExactly(hello.length)).isEqualTo(hello);
        }
    }

    @Test
    void aServerNameWithAFinalDotChoosesItsCertificate() throws Exception {
        Assumptions.assumeTrue(Provider.choose() == Provider.BORINGSSL, "the JDK's TLS engine refuses such a name");
        var files = Certificates.write(directory, "a", Certificates.ecdsa("a.example.com"));
        String tls = "tls: { unknown-names: refuse, certificates: [ { certificate: %s, key: %s } ] }"
                .formatted(files.chain(), files.key());
        backend = RecordingBackend.start(BackendScript.ok("ok"));
        node = TestNode.start(
                1,
                Setup.listener("web", "https", List.of(tls))
                        + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address())));
        Socket socket = TlsClients.context().getSocketFactory().createSocket();
        SSLParameters parameters = ((SSLSocket) socket).getSSLParameters();
        parameters.setServerNames(
                List.of(new SNIServerName(StandardConstants.SNI_HOST_NAME, "a.example.com.".getBytes(US_ASCII)) {}));
        ((SSLSocket) socket).setSSLParameters(parameters);
        socket.connect(node.web());
        try (RawClient client = RawClient.over(socket)) {
            assertThat(client.exchange(GET.replace("Host: a", "Host: a.example.com."))
                            .text())
                    .isEqualTo("ok");
        }
    }
}
