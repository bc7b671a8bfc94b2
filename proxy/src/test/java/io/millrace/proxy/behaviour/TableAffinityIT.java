package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that stay with their backend by a table of sessions. */
@ExtendWith(CleanState.class)
class TableAffinityIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String SOURCE = "affinity: { table: { on: source } }";

    /** Where the id of a session stands in the records of both first messages of TLS. */
    private static final int SESSION_AT = 44;

    private static final int HELLO_BYTES = Hellos.hello().record().length;

    private final List<RecordingBackend> backends = new ArrayList<>();

    @AutoClose
    private final Background background = new Background();

    /** Each says its number, and gives a session to who asks for one. */
    @BeforeEach
    void start() throws IOException {
        for (int i = 0; i < 3; i++) {
            String name = "backend " + i;
            backends.add(RecordingBackend.start(BackendScript.http(request -> answer(name, request))));
        }
    }

    private static String answer(String name, WireRequest request) {
        String session = request.fields().has("login") ? request.fields().one("login") : null;
        String login = session == null
                ? ""
                : "Set-Cookie: a=b\r\nSet-Cookie: SID=" + session + "; Path=/\r\nX-Session: " + session + "\r\n";
        return request.fields().has("upgrade")
                ? "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n" + login + "\r\n"
                : Answers.ok(name, login);
    }

    @AfterEach
    void stop() throws IOException {
        for (RecordingBackend each : backends) {
            each.close();
        }
    }

    /** Backends take turns, so that whoever is not bound does not stay. */
    private String setup(String protocol, List<String> listenerLines, String affinity, String... endpoints) {
        return Setup.listener("in", protocol, listenerLines)
                + Setup.pool(
                        List.of("balance: round-robin", "idle-connections: { max: 0 }", "ejection: off", affinity),
                        Setup.zone("a", "primary", endpoints));
    }

    private String setup(String protocol, String affinity) {
        return setup(protocol, List.of(), affinity, addresses());
    }

    private String[] addresses() {
        return backends.stream().map(RecordingBackend::address).toArray(String[]::new);
    }

    private static WireResponse exchange(TestNode node, String text) throws IOException {
        try (RawClient client = RawClient.connect(node.address("in"))) {
            return client.exchange(text);
        }
    }

    private static int ask(TestNode node, String text) throws IOException {
        return backendOf(exchange(node, text));
    }

    private static int backendOf(WireResponse answer) {
        assertThat(answer.status()).isEqualTo(200);
        return answer.text().charAt("backend ".length()) - '0';
    }

    private static String get(String line) {
        return "GET / HTTP/1.1\r\nHost: a\r\n" + line + "\r\n\r\n";
    }

    /** Of IPv6 the first 64 bits count: a machine takes another address in its network now and then. */
    @ParameterizedTest
    @CsvSource({
        "http, TCP4 192.0.2.CLIENT 198.51.100.1",
        "tcp, TCP4 192.0.2.CLIENT 198.51.100.1",
        "http, TCP6 2001:db8:0:CLIENT::ANY 2001:db8::ffff",
        "tcp, TCP6 2001:db8:0:CLIENT::ANY 2001:db8::ffff"
    })
    void aClientIsKnownByItsAddressAsTheProxyInFrontTellsIt(String protocol, String addresses) throws Exception {
        String setup = setup(protocol, List.of("proxy-protocol: { from: [ 127.0.0.1 ] }"), SOURCE, addresses());
        try (TestNode node = TestNode.start(setup)) {
            Set<Integer> seen = new HashSet<>();
            for (int client = 1; client <= 12; client++) {
                String from = "PROXY " + addresses.replace("CLIENT", "" + client) + " 4711 80\r\n";
                int own = ask(node, from.replace("ANY", "a") + GET);
                seen.add(own);
                for (int i = 0; i < 3; i++) {
                    assertThat(ask(node, from.replace("ANY", "b" + i) + GET)).isEqualTo(own);
                }
            }
            assertThat(seen).containsExactlyInAnyOrder(0, 1, 2);
            assertThat(node.meter("millrace.pool.affinity.given")).isEqualTo(12);
            assertThat(node.meter("millrace.pool.affinity.kept")).isEqualTo(36);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void firstConnectionsAtTheSameMomentAgree(String protocol) throws Exception {
        try (TestNode node = TestNode.start(setup(protocol, SOURCE))) {
            List<Future<Integer>> connections = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                connections.add(background.start(() -> ask(node, GET)));
            }
            Set<Integer> seen = new HashSet<>();
            for (Future<Integer> each : connections) {
                seen.add(Background.result(each));
            }
            assertThat(seen).hasSize(1);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"{ cookie: SID } | Cookie: x=y; SID=$", "{ header: X-Session } | X-Session: $"})
    void whatAnAnswerGivesAClientLeadsItBack(String on, String line) throws Exception {
        try (TestNode node = TestNode.start(setup("http", "affinity: { table: { on: " + on + " } }"))) {
            for (String session : List.of("one", "two", "three", "four")) {
                int own = ask(node, get("Login: " + session));
                for (int i = 0; i < 4; i++) {
                    assertThat(ask(node, get(line.replace("$", session)))).isEqualTo(own);
                }
            }
            assertThat(node.meter("millrace.pool.affinity.given")).isEqualTo(4);
            assertThat(node.meter("millrace.pool.affinity.kept")).isEqualTo(16);
        }
    }

    @Test
    void aQueryParameterLeadsWhereItLedFirst() throws Exception {
        try (TestNode node = TestNode.start(setup("http", "affinity: { table: { on: { query: user } } }"))) {
            int own = ask(node, "GET /a?user=bob HTTP/1.1\r\nHost: a\r\n\r\n");
            for (int i = 0; i < 4; i++) {
                assertThat(ask(node, "GET /b?x=" + i + "&user=bob HTTP/1.1\r\nHost: a\r\n\r\n"))
                        .isEqualTo(own);
            }
        }
    }

    @Test
    void clientsOfHttp2AreKnownToo() throws Exception {
        String setup = setup(
                "http", List.of("http2: { enabled: on }"), "affinity: { table: { on: { cookie: SID } } }", addresses());
        try (TestNode node = TestNode.start(setup);
                Http2Client client = Http2Client.connect(node.address("in"))) {
            client.headers(1, true, Http2Client.request("GET", "/", "login", "abc"));
            String own = client.answer(1).body();
            for (int stream = 3; stream < 13; stream += 2) {
                client.headers(stream, true, Http2Client.request("GET", "/", "cookie", "a=1", "cookie", "SID=abc"));
                assertThat(client.answer(stream).body()).isEqualTo(own);
            }
            assertThat(backendOf(exchange(node, get("Cookie: SID=abc"))))
                    .as("over HTTP/1.1")
                    .isEqualTo(own.charAt("backend ".length()) - '0');
        }
    }

    @Test
    void aWebSocketIsLearnedFromWithItsHandshake() throws Exception {
        try (TestNode node = TestNode.start(setup("http", "affinity: { table: { on: { cookie: SID } } }"));
                RawClient client = RawClient.connect(node.address("in"))) {
            client.send(get("Connection: Upgrade\r\nUpgrade: websocket\r\nLogin: abc"));
            assertThat(client.response().status()).isEqualTo(101);
            int own = ask(node, get("Cookie: SID=abc"));
            assertThat(backends.get(own).connections()).hasSize(2);
        }
    }

    /** In the lab, since it takes the time in which a session ends. */
    @Test
    @Tag("lab")
    void aSessionLastsAsLongAsItsWebSocketAndEndsWhenNobodyUsesIt() throws Exception {
        String setup = setup("http", "affinity: { table: { on: { cookie: SID }, idle: 3s } }");
        try (TestNode node = TestNode.start(setup);
                RawClient client = RawClient.connect(node.address("in"))) {
            client.send(get("Connection: Upgrade\r\nUpgrade: websocket\r\nLogin: lasting"));
            assertThat(client.response().status()).isEqualTo(101);
            ask(node, get("Login: short"));
            Await.until("both are known", () -> node.meter("millrace.sessions") == 2);
            Await.until("one has ended", () -> node.meter("millrace.sessions") == 1);
            int own = ask(node, get("Cookie: SID=lasting"));
            assertThat(backends.get(own).connections()).hasSizeGreaterThan(1);
            assertThat(node.meter("millrace.pool.affinity.kept")).isEqualTo(1);
        }
    }

    /** Answers a first message of TLS with a session of its own, unless the client goes on with one, and says which backend it is. */
    private static BackendScript tls12(int number) {
        return connection -> {
            byte[] record = connection.reader().exactly(HELLO_BYTES);
            byte[] offered = Arrays.copyOfRange(record, SESSION_AT, SESSION_AT + 32);
            byte[] given = new byte[32];
            Arrays.fill(given, (byte) (1 + number));
            connection.send(Hellos.join(
                    Hellos.record(Hellos.answer(offered[0] == 0 ? given : offered)), new byte[] {(byte) number}));
        };
    }

    @Test
    void aClientThatGoesOnWithASessionOfTlsGoesWhereItIsKnown() throws Exception {
        for (int i = 0; i < 3; i++) {
            backends.get(i).script(tls12(i));
        }
        String setup = setup("tls-passthrough", "affinity: { table: { on: tls-session } }");
        try (TestNode node = TestNode.start(setup)) {
            for (int connection = 0; connection < 9; connection++) {
                byte[] answer = shakeHands(node, new byte[32]);
                int own = answer[answer.length - 1];
                for (int i = 0; i < 3; i++) {
                    byte[] again = shakeHands(node, Arrays.copyOfRange(answer, SESSION_AT, SESSION_AT + 32));
                    assertThat(again[again.length - 1]).isEqualTo((byte) own);
                }
            }
            assertThat(node.meter("millrace.pool.affinity.given")).isEqualTo(3);
            assertThat(node.meter("millrace.pool.affinity.kept")).isEqualTo(27);
        }
    }

    @Test
    void whereTlsEndsBehindTheNodeAClientIsKnownByItsAddressToo() throws Exception {
        for (int i = 0; i < 3; i++) {
            backends.get(i).script(tls12(i));
        }
        try (TestNode node = TestNode.start(setup("tls-passthrough", SOURCE))) {
            byte[] first = shakeHands(node, new byte[32]);
            for (int i = 0; i < 5; i++) {
                assertThat(shakeHands(node, new byte[32])).isEqualTo(first);
            }
        }
    }

    @Test
    void whereTlsEndsAtTheNodeAClientIsKnownByItsAddressToo(@TempDir Path folder) throws Exception {
        Certificates.PemFiles files = Certificates.write(folder, "front", Certificates.ecdsa("a.example.com"));
        String tls =
                "tls: { certificates: [ { certificate: \"" + files.chain() + "\", key: \"" + files.key() + "\" } ] }";
        try (TestNode node = TestNode.start(setup("tls", List.of(tls), SOURCE, addresses()))) {
            Set<Integer> seen = new HashSet<>();
            for (int i = 0; i < 5; i++) {
                try (SSLSocket socket = TlsClients.connect(node.address("in"), "a.example.com")) {
                    seen.add(backendOf(RawClient.over(socket).exchange(GET)));
                }
            }
            assertThat(seen).hasSize(1);
        }
    }

    private static byte[] shakeHands(TestNode node, byte[] session) throws IOException {
        byte[] hello = Hellos.hello().sessionId(session).record();
        assertThat(hello).hasSize(HELLO_BYTES);
        try (RawClient client = RawClient.connect(node.address("in"))) {
            client.send(hello);
            return client.readExactly(Hellos.record(Hellos.answer(session)).length + 1);
        }
    }

    /** The endpoints, with one in another state. */
    private String inState(String protocol, String affinity, int which, String state) {
        String one = "\"" + backends.get(which).address() + "\"";
        return setup(protocol, affinity).replace(one, "{ address: " + one + ", state: " + state + " }");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aBackendThatDrainsKeepsItsClientsAndOneInMaintenanceDoesNot(String protocol) throws Exception {
        try (TestNode node = TestNode.start(setup(protocol, SOURCE))) {
            int own = ask(node, GET);
            node.reload(inState(protocol, SOURCE, own, "draining"));
            assertThat(ask(node, GET)).isEqualTo(own);
            node.reload(inState(protocol, SOURCE, own, "maintenance"));
            int next = ask(node, GET);
            assertThat(next).isNotEqualTo(own);
            node.reload(setup(protocol, SOURCE));
            for (int i = 0; i < 4; i++) {
                assertThat(ask(node, GET)).isEqualTo(next);
            }
            assertThat(node.meter("millrace.pool.affinity.unusable")).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    @ExpectedLog("ENDPOINT_EJECTED")
    void aClientWhoseBackendIsGoneGetsAnotherOneForGood(String protocol) throws Exception {
        try (TestNode node = TestNode.start(setup(protocol, SOURCE))) {
            int own = ask(node, GET);
            backends.get(own).refuse();
            int next = ask(node, GET);
            assertThat(next).isNotEqualTo(own);
            backends.get(own).comeBack();
            for (int i = 0; i < 4; i++) {
                assertThat(ask(node, GET)).isEqualTo(next);
            }
        }
    }

    @Test
    @ExpectedLog("ENDPOINT_EJECTED")
    void aClientThatMayNotGoElsewhereIsToldSo() throws Exception {
        String fail = "affinity: { table: { on: source }, on-down: fail }";
        try (TestNode node = TestNode.start(setup("http", fail + "\n    connect-retry: off"))) {
            int own = ask(node, GET);
            backends.get(own).refuse();
            assertThat(exchange(node, GET).status()).isEqualTo(503);
        }
        try (TestNode node = TestNode.start(inState("tcp", fail, 0, "draining"))) {
            int own = ask(node, GET);
            node.reload(inState("tcp", fail, own, "maintenance"));
            assertThat(RawClient.endingOf(node.address("in"))).isEqualTo(Ending.RESET);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aBackendThatTheConfigurationNoLongerHasIsForgotten(String protocol) throws Exception {
        String affinity = "affinity: { table: { on: source }, on-down: fail }";
        try (TestNode node = TestNode.start(setup(protocol, affinity))) {
            int own = ask(node, GET);
            String[] others = Stream.of(addresses())
                    .filter(address -> !address.equals(backends.get(own).address()))
                    .toArray(String[]::new);
            node.reload(setup(protocol, List.of(), affinity, others));
            int next = ask(node, GET);
            assertThat(next).isNotEqualTo(own);
            node.reload(setup(protocol, affinity));
            for (int i = 0; i < 4; i++) {
                assertThat(ask(node, GET)).isEqualTo(next);
            }
            assertThat(node.meter("millrace.pool.affinity.given")).isEqualTo(2);
        }
    }
}
