package io.millrace.proxy.behaviour;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.offset;

import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Payload;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A line for each exchange and each connection, whatever became of it. */
@ExtendWith(CleanState.class)
class AccessLogIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int BYTES_IN = 5_000_001;
    private static final int BYTES_OUT = 7_654_321;
    private static final String GET = "GET /a?b=1 HTTP/1.1\r\nHost: a.test\r\n\r\n";

    @TempDir
    private Path folder;

    private RecordingBackend backend;
    private TestNode node;

    private Path file() {
        return folder.resolve("access.log");
    }

    private void start(String protocol, BackendScript script, String... lines) throws Exception {
        backend = RecordingBackend.start(script);
        node = TestNode.start(setup(protocol, file(), lines));
    }

    private String setup(String protocol, Path log, String... lines) {
        String to = "access-log: { to: " + log + " }";
        List<String> all = new ArrayList<>(List.of(lines));
        all.add(to);
        return protocol.equals("tcp")
                ? Setup.tcp(all, List.of("timeouts: { connect: 1s, connect-budget: 1s }"), backend.address())
                : Setup.listener("web", protocol, all)
                        + Setup.pool(List.of("connect-retry: off"), Setup.zone("a", "primary", backend.address()));
    }

    @AfterEach
    void stop() throws Exception {
        if (node != null) {
            node.close();
        }
        if (backend != null) {
            backend.close();
        }
    }

    private List<String> lines(Path log, int count) throws IOException {
        Await.until(count + " lines in " + log, () -> count(log) >= count);
        List<String> lines = Files.readAllLines(log, US_ASCII);
        assertThat(lines).hasSize(count);
        return lines;
    }

    private static int count(Path log) {
        try {
            return (int) Files.readString(log, US_ASCII)
                    .chars()
                    .filter(octet -> octet == '\n')
                    .count();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private JsonNode line() throws IOException {
        return JSON.readTree(lines(file(), 1).get(0));
    }

    private static String text(JsonNode line, String... names) {
        StringBuilder text = new StringBuilder();
        for (String name : names) {
            assertThat(line.has(name)).as(name).isTrue();
            text.append(text.isEmpty() ? "" : " ").append(line.get(name).asString("null"));
        }
        return text.toString();
    }

    @Test
    void anExchangeHasALineWithWhatItWasAndHowLongItTook() throws Exception {
        start("http", BackendScript.ok("hello"));
        String request =
                "POST /a?b=1 HTTP/1.1\r\nHost: a.test\r\nUser-Agent: test \"1\"\r\nContent-Length: 3\r\n\r\nabc";
        assertThat(node.exchange(request).status()).isEqualTo(200);
        JsonNode line = line();
        assertThat(text(
                        line,
                        "listener",
                        "protocol",
                        "client",
                        "method",
                        "host",
                        "target",
                        "status",
                        "bytes_in",
                        "bytes_out"))
                .isEqualTo("web HTTP/1.1 127.0.0.1 POST a.test /a?b=1 200 3 5");
        assertThat(text(line, "pool", "zone", "endpoint", "retries", "ended", "failure", "user_agent"))
                .isEqualTo("app a " + backend.address() + " 0 -- null test \"1\"");
        double parts = 0;
        for (String part : new String[] {"request_ms", "queue_ms", "connect_ms", "response_ms", "data_ms"}) {
            assertThat(line.get(part).asDouble()).as(part).isNotNegative();
            parts += line.get(part).asDouble();
        }
        assertThat(line.get("total_ms").asDouble()).isPositive().isCloseTo(parts, offset(0.01));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "http | cookie: LB | given given ignored",
                "http | table: { on: source } | given kept kept",
                "http | table: { on: { cookie: LB } } | null null given",
                "tcp  | table: { on: source } | given kept kept"
            })
    void whatBecameOfTheTieToTheBackendIsInTheLine(String protocol, String affinity, String outcomes) throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        node = TestNode.start(Setup.listener("in", protocol, List.of("access-log: { to: " + file() + " }"))
                + Setup.pool(List.of("affinity: { " + affinity + " }"), Setup.zone("a", "primary", backend.address())));
        for (String cookie : new String[] {"", "", "Cookie: LB=x\r\n"}) {
            try (RawClient client = RawClient.connect(node.address("in"))) {
                client.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + cookie + "\r\n");
            }
        }
        List<String> told = new ArrayList<>();
        for (String line : lines(file(), 3)) {
            told.add(text(JSON.readTree(line), "affinity"));
        }
        assertThat(told).containsExactlyInAnyOrder(outcomes.split(" "));
    }

    @Test
    void theIdThatTheBackendWasSentIsInTheLine() throws Exception {
        start("http", BackendScript.http(request -> Answers.ok(request.fields().one("x-request-id"))));
        String sent = node.exchange(GET).text();
        assertThat(sent).hasSize(32);
        assertThat(line().get("request_id").asString()).isEqualTo(sent);
    }

    @Test
    void requestsOfOneConnectionHaveALineEachAndSoHaveStreams() throws Exception {
        start("http", BackendScript.ok("hello"), "http2: { enabled: on }");
        try (RawClient client = node.connect()) {
            client.exchange(GET);
            client.exchange(GET.replace("/a", "/c"));
        }
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/h2");
            assertThat(client.answer(1).body()).isEqualTo("hello");
        }
        assertThat(lines(file(), 3).stream().map(AccessLogIT::targetAndProtocol))
                .containsExactlyInAnyOrder("/a?b=1 HTTP/1.1", "/c?b=1 HTTP/1.1", "/h2 HTTP/2.0");
    }

    private static String targetAndProtocol(String line) {
        return text(JSON.readTree(line), "target", "protocol");
    }

    @Test
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aBackendThatCannotBeReachedIsNamedAsTheOneWhoEndedIt() throws Exception {
        start("http", BackendScript.ok("hello"));
        backend.close();
        assertThat(node.exchange(GET).status()).isEqualTo(503);
        assertThat(text(line(), "status", "ended", "failure", "response_ms", "bytes_out"))
                .isEqualTo("503 SC unavailable null 0");
    }

    @ParameterizedTest
    @CsvSource({"h1, off", "h1, on", "h2, off", "h2, on"})
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aFailedConnectNamesItsEndpoint(String protocol, String cache) throws Exception {
        backend = RecordingBackend.start(BackendScript.silent());
        backend.refuse();
        List<String> listener = List.of("cache: " + cache, "access-log: { to: " + file() + " }");
        List<String> pool = List.of("upstream-protocol: " + protocol, "connect-retry: off");
        node = TestNode.start(Setup.http(listener, pool, backend.address()));
        assertThat(node.exchange(GET).status()).isEqualTo(503);
        assertThat(text(line(), "endpoint", "tier")).isEqualTo(backend.address() + " 0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    @ExpectedLog({"ENDPOINT_EJECTED", "FAILOVER"})
    void theTierTellsThatABackupServed(String protocol) throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        try (RecordingBackend gone = RecordingBackend.start(BackendScript.silent())) {
            gone.refuse();
            node = TestNode.start(Setup.listener("in", protocol, List.of("access-log: { to: " + file() + " }"))
                    + Setup.pool(
                            List.of(),
                            Setup.zone("a", "primary", gone.address()),
                            Setup.zone("b", "backup", backend.address())));
            try (RawClient client = RawClient.connect(node.address("in"))) {
                client.exchange(GET);
            }
            assertThat(text(line(), "zone", "tier", "endpoint", "retries"))
                    .isEqualTo("b 1 " + backend.address() + " 1");
        }
    }

    @Test
    void anAnswerThatBreaksOffIsTheBackendsDoing() throws Exception {
        start("http", BackendScript.once("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf"));
        try (RawClient client = node.connect()) {
            client.send(GET);
            client.ending();
        }
        assertThat(text(line(), "status", "ended", "failure", "bytes_out")).isEqualTo("200 SD answer_cut 4");
    }

    @Test
    void aClientThatLeavesIsNamedAsTheOneWhoEndedIt() throws Exception {
        start("http", BackendScript.silent());
        try (RawClient client = node.connect()) {
            client.send(GET);
            Await.until(
                    "the request is there",
                    () -> !backend.connections().isEmpty()
                            && backend.connections().get(0).receivedBytes() > 0);
            client.reset();
        }
        assertThat(text(line(), "ended", "failure", "status")).isEqualTo("CH client_gone null");
    }

    @Test
    void whatIsNoRequestHasALineToo() throws Exception {
        start("http", BackendScript.ok("hello"));
        assertThat(node.exchange("GET / HTTP/1.1\r\n\r\n").status()).isEqualTo(400);
        assertThat(text(line(), "status", "ended", "failure", "method", "client"))
                .isEqualTo("400 PR no_host null 127.0.0.1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"X-Upper", "content-length"})
    void whatIsNoRequestOfHttp2HasALineToo(String name) throws Exception {
        start("http", BackendScript.ok("hello"), "http2: { enabled: on }");
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.headers(1, true, Http2Client.request("GET", "/", name, "1"));
            client.next(Http2Client.RST_STREAM);
        }
        assertThat(text(line(), "protocol", "status", "ended", "failure", "client"))
                .isEqualTo("HTTP/2.0 null PR malformed_http2 127.0.0.1");
    }

    @Test
    void theTimeOfARequestOfHttp2RunsFromItsFirstBytes() throws Exception {
        start("http", BackendScript.ok("hello"), "http2: { enabled: on }");
        byte[] fields = Http2Client.bytes(
                Http2Client.HEADERS,
                Http2Client.END_HEADERS | Http2Client.END_STREAM,
                1,
                Http2Client.block(Http2Client.request("GET", "/")));
        try (Http2Client client = Http2Client.connect(node.web())) {
            byte[] begun = Arrays.copyOf(Http2Client.bytes(Http2Client.PING, 0, 0, new byte[8]), 17 + 20);
            System.arraycopy(fields, 0, begun, 17, 20);
            client.send(begun);
            client.next(Http2Client.PING);
            client.send(Arrays.copyOfRange(fields, 20, fields.length));
            assertThat(client.answer(1).body()).isEqualTo("hello");
        }
        assertThat(line().get("request_ms").asDouble()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aConnectionThatFailsBeforeItsProtocolBeginsHasALineUnlessNothingWasSaid(String protocol) throws Exception {
        start(protocol, BackendScript.ok("hello"), "proxy-protocol: { from: [ 127.0.0.1 ] }");
        InetSocketAddress address = node.address(protocol.equals("tcp") ? "db" : "web");
        try (RawClient silent = RawClient.connect(address)) {
            silent.halfClose();
            assertThat(silent.ending()).isEqualTo(Ending.FIN);
        }
        try (RawClient client = RawClient.connect(address)) {
            client.send(GET).ending();
        }
        assertThat(text(line(), "protocol", "client", "ended", "failure", "endpoint"))
                .isEqualTo("tcp 127.0.0.1 PR bad_proxy_header null");
    }

    @Test
    void aHandshakeThatFailsHasALine() throws Exception {
        Certificates.PemFiles pem = Certificates.write(folder, "a", Certificates.ecdsa("a.example.com"));
        String tls = "tls: { certificates: [ { certificate: " + pem.chain() + ", key: " + pem.key() + " } ] }";
        start("https", BackendScript.ok("hello"), tls);
        try (RawClient client = RawClient.connect(node.web())) {
            client.send(Hellos.bare().ciphers(0, 5).record()).ending();
        }
        assertThat(text(line(), "ended", "failure", "status")).isEqualTo("PR handshake_failed null");
    }

    @Test
    void aRequestWithoutRouteHasNoPool() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        String routes = Setup.http(List.of("access-log: { to: " + file() + " }"), List.of(), backend.address())
                .replace("    pool: app\n", "    routes: [ { match: { host: other.test }, pool: app } ]\n");
        node = TestNode.start(routes);
        assertThat(node.exchange(GET).status()).isEqualTo(404);
        assertThat(text(line(), "status", "ended", "failure", "pool")).isEqualTo("404 PR no_route null");
    }

    @Test
    void aConnectionThatIsRelayedHasOneWithItsBytes() throws Exception {
        start("tcp", BackendScript.echo());
        try (RawClient client = RawClient.connect(node.address("db"))) {
            client.send("hello");
            assertThat(client.readExactly(5)).isEqualTo("hello".getBytes(US_ASCII));
        }
        assertThat(text(line(), "protocol", "bytes_in", "bytes_out", "endpoint", "ended"))
                .isEqualTo("tcp 5 5 " + backend.address() + " --");
    }

    /** What tells a client that leaves from a backend that breaks down, with no status to go by. */
    @ParameterizedTest
    @EnumSource
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED"})
    void aConnectionThatFailsSaysWhyAndIsCounted(Cut cut) throws Exception {
        start("tcp", cut == Cut.ENDPOINT_GONE ? AccessLogIT::resetOnceRead : BackendScript.echo());
        if (cut == Cut.UNAVAILABLE) {
            backend.close();
        }
        InetSocketAddress address = node.address("db");
        if (cut == Cut.UNAVAILABLE) {
            assertThat(RawClient.endingOf(address)).isEqualTo(Ending.RESET);
        } else {
            try (RawClient client = RawClient.connect(address)) {
                client.send("hello");
                if (cut == Cut.ENDPOINT_GONE) {
                    assertThat(client.ending()).isEqualTo(Ending.RESET);
                } else if (cut == Cut.CLIENT_GONE) {
                    client.readExactly(5);
                    client.reset();
                } else {
                    client.readExactly(5);
                    node.stop(Duration.ZERO);
                }
            }
        }
        assertThat(text(line(), "ended", "failure"))
                .isEqualTo(cut.letters + " " + cut.name().toLowerCase(Locale.ROOT));
        for (String counted : new String[] {"millrace.tcp.connections.failed", "millrace.pool.failures"}) {
            assertThat(node.meter(counted, "reason", cut.name().toLowerCase(Locale.ROOT), "side", cut.side))
                    .as(counted)
                    .isEqualTo(1);
        }
    }

    /** Not before, since some transports take an earlier reset for a refusal. */
    private static void resetOnceRead(BackendConnection connection) throws IOException {
        connection.reader().exactly(5);
        connection.reset();
    }

    private enum Cut {
        CLIENT_GONE("CD", "downstream"),
        UNAVAILABLE("SC", "upstream"),
        ENDPOINT_GONE("SD", "upstream"),
        STOPPED("KD", "internal");

        private final String letters;
        private final String side;

        Cut(String letters, String side) {
            this.letters = letters;
            this.side = side;
        }
    }

    @ParameterizedTest
    @CsvSource({"1, -- null", "0, KD stopped"})
    void aFlowOfDatagramsHasOneWhenItEnds(int responses, String end) throws Exception {
        try (UdpBackend echo = UdpBackend.start("echo")) {
            List<String> lines = List.of("access-log: { to: " + file() + " }", "udp: { responses: " + responses + " }");
            node = TestNode.start(Setup.listener("dns", "udp", lines)
                    + Setup.pool(List.of(), Setup.zone("a", "primary", echo.endpoint())));
            try (UdpClient client = UdpClient.of(node.address("dns"))) {
                assertThat(client.ask("hello")).isEqualTo("echo:hello");
                node.stop(Duration.ZERO);
            }
            assertThat(text(line(), "protocol", "client", "bytes_in", "bytes_out", "datagrams_in", "datagrams_out"))
                    .isEqualTo("udp 127.0.0.1 5 10 1 1");
            assertThat(text(line(), "pool", "zone", "tier", "endpoint", "ended", "failure"))
                    .isEqualTo("app a 0 " + echo.endpoint() + " " + end);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void theClientIsTheOneThatAProxyInFrontTells(String protocol) throws Exception {
        start(protocol, BackendScript.ok("body"), "proxy-protocol: { from: [ 127.0.0.1 ] }");
        try (RawClient client = RawClient.connect(node.address(protocol.equals("tcp") ? "db" : "web"))) {
            assertThat(client.exchange("PROXY TCP4 203.0.113.7 10.0.0.1 1 80\r\n" + GET)
                            .status())
                    .isEqualTo(200);
        }
        assertThat(text(line(), "client")).isEqualTo("203.0.113.7");
    }

    /** Most of it passes inside the kernel, where that is possible. */
    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http"})
    void bulkIsCountedToTheByte(String protocol) throws Exception {
        boolean http = protocol.equals("http");
        start(protocol, connection -> {
            if (http) {
                connection.reader().requestHeadOrNull();
            }
            Payload.checksum(connection.stream(), BYTES_IN);
            connection.send(http ? "HTTP/1.1 200 OK\r\nContent-Length: " + BYTES_OUT + "\r\n\r\n" : "");
            new Payload(1, BYTES_OUT).writeTo(connection.out());
        });
        try (RawClient client = RawClient.connect(node.address(http ? "web" : "db"))) {
            client.send(http ? "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + BYTES_IN + "\r\n\r\n" : "");
            new Payload(2, BYTES_IN).writeTo(client.out());
            if (http) {
                client.reader().responseHead();
            }
            assertThat(Payload.checksum(client.reader().stream(), BYTES_OUT))
                    .isEqualTo(new Payload(1, BYTES_OUT).checksum());
        }
        assertThat(text(line(), "bytes_in", "bytes_out", "ended")).isEqualTo(BYTES_IN + " " + BYTES_OUT + " --");
        Await.until("counted", () -> node.meter("millrace.route.sent.bytes") >= BYTES_OUT);
        assertThat(node.meter("millrace.route.sent.bytes")).isEqualTo(BYTES_OUT);
        assertThat(node.meter("millrace.route.received.bytes")).isEqualTo(BYTES_IN);
    }

    @Test
    void aTunnelHasOneWhenItEnds() throws Exception {
        start("http", connection -> {
            connection.requestOrNull();
            connection.send("HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n");
            BackendScript.echo().serve(connection);
        });
        try (RawClient client = node.connect()) {
            client.send("GET /chat HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n");
            assertThat(client.response().status()).isEqualTo(101);
            client.send("hello");
            assertThat(client.readExactly(5)).isEqualTo("hello".getBytes(US_ASCII));
            assertThat(Files.size(file())).isZero();
        }
        assertThat(text(line(), "status", "bytes_in", "bytes_out", "ended")).isEqualTo("101 5 5 --");
    }

    @Test
    void aFileThatWasMovedIsLeftWhenAskedToAndAReloadMayNameAnother() throws Exception {
        start("http", BackendScript.ok("hello"));
        node.exchange(GET);
        lines(file(), 1);
        Path moved = folder.resolve("moved.log");
        Files.move(file(), moved);
        node.node().reopenLogs();
        Await.until("a new file", () -> Files.exists(file()));
        node.exchange(GET);
        lines(file(), 1);
        lines(moved, 1);
        Path other = folder.resolve("other.log");
        node.reload(setup("http", other));
        node.exchange(GET);
        lines(other, 1);
        lines(file(), 1);
        Await.until(
                "the line counted, which it is once it is written",
                () -> node.meter("millrace.accesslog.lines", "log", other.toString()) == 1);
        assertThat(node.meter("millrace.accesslog.dropped")).isZero();
    }

    @Test
    void aConnectionFromBeforeAReloadLeavesAMovedFileToo() throws Exception {
        start("tcp", BackendScript.echo());
        Path moved = folder.resolve("moved.log");
        try (RawClient client = RawClient.connect(node.address("db"))) {
            client.send("hello");
            client.readExactly(5);
            node.reload(setup("tcp", folder.resolve("other.log")));
            Files.move(file(), moved);
            node.node().reopenLogs();
            Await.until("a new file", () -> Files.exists(file()));
        }
        assertThat(text(line(), "bytes_in", "ended")).isEqualTo("5 --");
        assertThat(moved).isEmptyFile();
    }

    @Test
    void aFileThatCannotBeWrittenIsRefusedAtTheStartAndByAReload() throws Exception {
        start("http", BackendScript.ok("hello"));
        String elsewhere = setup("http", folder.resolve("no/such/access.log"));
        assertThatThrownBy(() -> node.reload(elsewhere)).hasMessageContaining("the log cannot be written");
        assertThat(node.exchange(GET).status()).isEqualTo(200);
        lines(file(), 1);
        assertThatThrownBy(() -> TestNode.start(elsewhere)).isInstanceOf(NodeStartException.class);
    }

    @Test
    void aServerOfSyslogGetsEachLine() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        try (DatagramSocket server = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout(10_000);
            node = TestNode.start(Setup.http(
                    List.of("access-log: { to: \"syslog+udp://127.0.0.1:" + server.getLocalPort()
                            + "\", format: clf }"),
                    List.of(),
                    backend.address()));
            node.exchange(GET);
            DatagramPacket packet = new DatagramPacket(new byte[9000], 9000);
            server.receive(packet);
            assertThat(new String(packet.getData(), 0, packet.getLength(), US_ASCII))
                    .matches("<134>1 \\S+Z test millrace \\d+ access - 127\\.0\\.0\\.1 - - \\[.*] \"GET /a\\?b=1"
                            + " HTTP/1\\.1\" 200 5 \"-\" \"-\"");
        }
    }
}
