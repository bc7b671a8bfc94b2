package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** NTLM and Negotiate log in a backend connection, which must then serve one client connection alone. */
@ExtendWith(CleanState.class)
class ConnectionAuthIT {
    private static final String ANONYMOUS = "anonymous";

    private final CountDownLatch held = new CountDownLatch(1);

    @AutoClose
    private RecordingBackend a;

    @AutoClose
    private RecordingBackend b;

    @AutoClose
    private TestNode node;

    /** The login state of one backend connection. Credentials are "SCHEME hello", then "SCHEME user". */
    private static final class Session {
        private boolean challenged;
        private String user = ANONYMOUS;

        /** The user that a request is served as; null if it is challenged. */
        String serve(String credentials, String path) {
            boolean continued = challenged;
            challenged = credentials != null && credentials.endsWith(" hello");
            if (credentials == null) {
                return path.endsWith("/secret") && user.equals(ANONYMOUS) ? null : user;
            }
            user = continued && !challenged ? credentials.substring(credentials.indexOf(' ') + 1) : ANONYMOUS;
            return user.equals(ANONYMOUS) ? null : user;
        }
    }

    @BeforeEach
    void startBackends() throws IOException {
        a = RecordingBackend.start(this::serve);
        b = RecordingBackend.start(this::serve);
    }

    private void serve(BackendConnection connection) throws IOException {
        Session session = new Session();
        for (WireRequest request = connection.requestOrNull(); request != null; request = connection.requestOrNull()) {
            if (request.target().startsWith("/held")) {
                Await.passed(held);
            }
            String credentials = Stream.of("authorization", "proxy-authorization")
                    .map(request.fields()::all)
                    .flatMap(List::stream)
                    .findFirst()
                    .orElse(null);
            String user = session.serve(credentials, request.target());
            connection.send(user == null ? challenge("WWW-Authenticate: NTLM") : Answers.ok(user));
        }
    }

    private static String challenge(String headers) {
        return "HTTP/1.1 401 Unauthorized\r\n" + headers + "\r\nContent-Length: 0\r\n\r\n";
    }

    private void start(String... poolLines) throws Exception {
        List<String> lines = Stream.concat(Stream.of("balance: round-robin"), Stream.of(poolLines))
                .toList();
        node = TestNode.start(1, Setup.http(List.of("http2: { enabled: on }"), lines, a.address(), b.address()));
    }

    private static String get(String path, String... headers) {
        return "GET " + path + " HTTP/1.1\r\nHost: a\r\n"
                + String.join("", Stream.of(headers).map(each -> each + "\r\n").toList()) + "\r\n";
    }

    private static void logIn(RawClient client, String path, String prefix, String user) throws IOException {
        assertThat(client.exchange(get(path, prefix + " hello")).status()).isEqualTo(401);
        assertThat(client.exchange(get(path, prefix + " " + user)).text()).isEqualTo(user);
    }

    private static void logIn(RawClient client, String user) throws IOException {
        logIn(client, "/", "Authorization: NTLM", user);
    }

    private void assertOthersAreAnonymous() throws IOException {
        for (int i = 0; i < 16; i++) {
            assertThat(node.exchange(get("/")).text()).isEqualTo(ANONYMOUS);
        }
    }

    private void awaitOpenBackendConnections(int count) {
        Await.until(
                count + " open backend connections",
                () -> Stream.concat(a.connections().stream(), b.connections().stream())
                                .filter(each -> !each.socket().isClosed())
                                .count()
                        == count);
    }

    @Test
    void usersBehindATrustedProxyEachHaveTheirOwnLogin() throws Exception {
        List<String> keys = List.of("forwarded: { trusted-proxies: [ 127.0.0.1 ] }", "http2: { enabled: on }");
        node = TestNode.start(1, Setup.http(keys, List.of(), a.address()));
        String ann = "X-Forwarded-For: 192.0.2.1";
        String ben = "X-Forwarded-For: 192.0.2.2";
        try (RawClient proxy = node.connect()) {
            logIn(proxy, "/", ann + "\r\nAuthorization: Negotiate", "ann");
            for (String other : List.of(ben, "X-Forwarded-For: 192.0.2.1, 192.0.2.3", "X-Other: 1")) {
                assertThat(proxy.exchange(get("/secret", other)).status()).isEqualTo(401);
            }
            logIn(proxy, "/", ben + "\r\nAuthorization: Negotiate", "ben");

            assertThat(proxy.exchange(get("/secret", ann)).text()).isEqualTo("ann");
            assertThat(proxy.exchange(get("/secret", ben)).text()).isEqualTo("ben");
        }
        try (Http2Client proxy = Http2Client.connect(node.web())) {
            int stream = 1;
            for (String step : List.of("NTLM hello", "NTLM ann")) {
                String[] login = Http2Client.request("GET", "/", "x-forwarded-for", "192.0.2.1", "authorization", step);
                proxy.headers(stream, true, login).answer(stream);
                stream += 2;
            }
            proxy.headers(5, true, Http2Client.request("GET", "/secret", "x-forwarded-for", "192.0.2.2"));
            assertThat(proxy.answer(5).status()).isEqualTo("401");
            proxy.headers(7, true, Http2Client.request("GET", "/secret", "x-forwarded-for", "192.0.2.1"));
            assertThat(proxy.answer(7).body()).isEqualTo("ann");
        }
    }

    @Test
    void credentialsFromAHeaderEditAlsoKeepTheConnectionPrivate() throws Exception {
        a.script(BackendScript.ok("logged in"));
        String edit = "request-headers: { set: { Authorization: Negotiate YWJj } }";
        node = TestNode.start(1, Setup.http(List.of(edit), List.of(), a.address()));
        node.exchange(get("/"));
        node.exchange(get("/"));

        assertThat(a.connections()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Authorization: NTLM",
                "authorization: negotiate",
                "AUTHORIZATION:\tnTlM",
                "Authorization: Kerberos",
                "Proxy-Authorization: NTLM"
            })
    void aLoginServesItsOwnClientAndNoOther(String prefix) throws Exception {
        start();
        assertOthersAreAnonymous();
        try (RawClient client = node.connect()) {
            logIn(client, "/", prefix, "alice");
            assertOthersAreAnonymous();
            for (int i = 0; i < 4; i++) {
                assertThat(client.exchange(get("/secret")).text()).isEqualTo("alice");
            }
        }
        assertOthersAreAnonymous();
        awaitOpenBackendConnections(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "idle-connections: { max: 0 }", "affinity: { cookie: { name: LB } }"})
    void everyHandshakeStaysOnOneConnection(String poolLine) throws Exception {
        start(poolLine);
        for (int i = 0; i < 20; i++) {
            try (RawClient client = node.connect()) {
                assertThat(client.exchange(get("/secret")).status()).isEqualTo(401);
                logIn(client, "user" + i);
            }
        }
        assertThat(a.connections()).hasSize(10);
        assertThat(b.connections()).hasSize(10);
        awaitOpenBackendConnections(0);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WWW-Authenticate: Basic realm=\"a, b\", negotiate",
                "WWW-Authenticate: Basic realm=x\r\nwww-authenticate: NTLM",
                "Proxy-Authenticate: Negotiate"
            })
    void aChallengeAloneMakesTheConnectionPrivate(String headers) throws Exception {
        a.script(BackendScript.http(request -> challenge(headers)));
        node = TestNode.start(1, Setup.http(a.address()));
        try (RawClient client = node.connect()) {
            WireResponse response = client.exchange(get("/"));
            assertThat(response.fields().has(headers.substring(0, headers.indexOf(':'))))
                    .isTrue();
            node.exchange(get("/"));
            client.exchange(get("/again"));
        }
        assertThat(a.connections()).hasSize(2);
        assertThat(a.connection(0).received()).contains("/again");
    }

    @Test
    void otherSchemesLeaveTheConnectionInThePool() throws Exception {
        a.script(BackendScript.http(request -> challenge("WWW-Authenticate: Basic realm=\"x, NTLM\"")));
        node = TestNode.start(1, Setup.http(a.address()));
        node.exchange(get("/", "Authorization: Bearer NTLM"));
        node.exchange(get("/"));
        assertThat(a.connections()).hasSize(1);
    }

    @Test
    void oneClientHasALoginInEachPool() throws Exception {
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes: [ { match: { path: /one }, pool: one }, { match: { path: /two }, pool: two } ]
                pools:
                  - { name: one, zones: [ { name: a, endpoints: [ "%s" ] } ] }
                  - { name: two, zones: [ { name: a, endpoints: [ "%s" ] } ] }
                """.formatted(a.address(), a.address()));
        try (RawClient client = node.connect()) {
            logIn(client, "/one", "Authorization: NTLM", "alice");
            assertThat(client.exchange(get("/two")).text()).isEqualTo(ANONYMOUS);
            logIn(client, "/two", "Authorization: NTLM", "bob");
            assertThat(client.exchange(get("/one")).text()).isEqualTo("alice");
            assertThat(client.exchange(get("/two")).text()).isEqualTo("bob");
        }
        awaitOpenBackendConnections(0);
    }

    @Test
    void aLoginSurvivesAReloadUntilItsEndpointIsRemoved() throws Exception {
        node = TestNode.start(1, Setup.http(a.address()));
        try (RawClient client = node.connect()) {
            logIn(client, "alice");
            node.reload(Setup.http(a.address(), b.address()));
            assertThat(client.exchange(get("/")).text()).isEqualTo("alice");
            node.reload(Setup.http(b.address()));
            awaitOpenBackendConnections(0);
            assertThat(client.exchange(get("/secret")).status()).isEqualTo(401);
            logIn(client, "alice");
            node.stop(Duration.ofSeconds(5));
            awaitOpenBackendConnections(0);
        }
    }

    @Test
    void aDrainingEndpointKeepsItsLoginsAndOneInMaintenanceDoesNot() throws Exception {
        String config = Setup.listener("web", "http", List.of())
                + "pools: [ { name: app, endpoints: [ { address: '%s', state: A }, { address: '%s', state: B } ] } ]"
                        .formatted(a.address(), b.address());
        node = TestNode.start(1, config.replace("A }", "ready }").replace("B }", "draining }"));
        try (RawClient client = node.connect()) {
            logIn(client, "alice");
            node.reload(config.replace("A }", "draining }").replace("B }", "ready }"));
            assertThat(client.exchange(get("/secret")).text()).isEqualTo("alice");
            node.reload(config.replace("A }", "maintenance }").replace("B }", "ready }"));
            assertThat(client.exchange(get("/secret")).status()).isEqualTo(401);
            logIn(client, "alice");
            assertThat(b.connections()).hasSize(1);
        }
        awaitOpenBackendConnections(0);
    }

    @Test
    void theClientLogsInAgainAfterTheBackendHasClosed() throws Exception {
        node = TestNode.start(1, Setup.http(a.address()));
        try (RawClient client = node.connect()) {
            logIn(client, "alice");
            a.connection(0).halfClose();
            awaitOpenBackendConnections(0);
            assertThat(client.exchange(get("/secret")).status()).isEqualTo(401);
            logIn(client, "alice");
            assertOthersAreAnonymous();
        }
    }

    @Test
    void aRetryWithCredentialsGetsAPrivateConnectionToo() throws Exception {
        a.script(connection -> {
            if (connection.index() == 0) {
                connection.requestOrNull();
            } else {
                serve(connection);
            }
        });
        node = TestNode.start(1, Setup.http(a.address()));
        try (RawClient client = node.connect()) {
            logIn(client, "alice");
            assertOthersAreAnonymous();
        }
    }

    @Test
    void aHandshakeInUpgradeRequestsStaysOnOneConnection() throws Exception {
        start();
        try (RawClient client = node.connect()) {
            logIn(client, "/", "Connection: Upgrade\r\nUpgrade: websocket\r\nAuthorization: NTLM", "alice");
            assertOthersAreAnonymous();
        }
    }

    @Test
    void aHandshakeWorksBehindTheProxyProtocol() throws Exception {
        a.script(connection -> {
            int octet = 0;
            while (octet >= 0 && octet != '\n') {
                octet = connection.stream().read();
            }
            serve(connection);
        });
        node = TestNode.start(1, Setup.http(List.of(), List.of("proxy-protocol: v1"), a.address()));
        try (RawClient client = node.connect()) {
            logIn(client, "alice");
            assertOthersAreAnonymous();
        }
        awaitOpenBackendConnections(0);
    }

    @Test
    void concurrentStreamsDisturbNeitherTheHandshakeNorOtherClients() throws Exception {
        start();
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, true, Http2Client.request("GET", "/", "authorization", "NTLM hello"));
            assertThat(client.answer(1).status()).isEqualTo("401");
            assertThat(client.get(3, "/secret").answer(3).status()).isEqualTo("401");
            client.headers(5, true, Http2Client.request("GET", "/", "authorization", "NTLM alice"));
            assertThat(client.answer(5).body()).isEqualTo("alice");
            client.get(7, "/held");
            assertThat(client.get(9, "/secret").answer(9).status()).isEqualTo("401");
            assertOthersAreAnonymous();
            held.countDown();
            assertThat(client.answer(7).body()).isEqualTo("alice");
            assertThat(client.get(11, "/secret").answer(11).body()).isEqualTo("alice");
        }
        assertOthersAreAnonymous();
        awaitOpenBackendConnections(2);
    }

    @Test
    void aClientKeepsABoundedNumberOfConnections() throws Exception {
        start();
        try (Http2Client client = Http2Client.connect(node.web())) {
            for (int i = 0; i < 40; i++) {
                client.get(2 * i + 1, "/held/secret");
            }
            awaitOpenBackendConnections(40);
            held.countDown();
            awaitOpenBackendConnections(32);
        }
        awaitOpenBackendConnections(0);
    }

    @Test
    void credentialsNeverGoOverASharedHttp2Connection() throws Exception {
        Map<Channel, Session> sessions = new ConcurrentHashMap<>();
        Http2Backend.Script script = call -> {
            String user = sessions.computeIfAbsent(call.channel(), channel -> new Session())
                    .serve(call.field("authorization"), call.field(":path"));
            if (user == null) {
                call.head(true, ":status", "401", "www-authenticate", "NTLM");
            } else {
                call.ok(user);
            }
        };
        try (Http2Backend backend = Http2Backend.start(script)) {
            node = TestNode.start(1, Setup.http(List.of(), List.of("upstream-protocol: h2"), backend.address()));
            try (RawClient client = node.connect()) {
                assertThat(client.exchange(get("/secret")).status()).isEqualTo(401);
                logIn(client, "alice");
                assertOthersAreAnonymous();
                assertThat(client.exchange(get("/secret")).text()).isEqualTo("alice");
                assertThat(backend.connections()).hasSize(2);

                backend.calls().get(1).goAway(5);
                Await.until("private connection closed after GOAWAY", () -> backend.openConnections() == 1);
                LoopTurns.await();
                logIn(client, "bob");
            }
            Await.until("private connection closed with its client", () -> backend.openConnections() == 1);
            assertOthersAreAnonymous();
        }
    }

    @Test
    void aBackendThatOffersBothVersionsGetsCredentialsOverHttp1(@TempDir Path directory) throws Exception {
        Path ca = Certificates.writeAuthority(directory, "ca", Certificates.authority());
        try (Http2Backend backend = Http2Backend.startTls(Certificates.ecdsa("127.0.0.1"), call -> call.ok("h2"))) {
            node = TestNode.start(1, Setup.http(List.of(), List.of("tls: { ca: " + ca + " }"), backend.address()));
            try (RawClient client = node.connect()) {
                assertThat(client.exchange(get("/")).text()).isEqualTo("h2");
                assertThat(client.exchange(get("/", "Authorization: Negotiate x"))
                                .text())
                        .isEqualTo("old");
                assertThat(client.exchange(get("/")).text()).isEqualTo("old");
                assertThat(node.exchange(get("/")).text()).isEqualTo("h2");
            }
        }
    }
}
