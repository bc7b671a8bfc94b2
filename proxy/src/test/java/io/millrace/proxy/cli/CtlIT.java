package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** An operator looks at a node and steers it from the command line. */
@ExtendWith(CleanState.class)
@ExpectedLog("^FAILOVER ")
@Tag("lab")
class CtlIT {

    private static final String CTRL_C = "\u0003";
    private static final String ONE = "127.0.0.1:9";
    private static final String OTHER = "127.0.0.2:9";

    private static final String TEXT = "admin: { bind: 127.0.0.1:0 }\n"
            + Setup.listener("web", "http", List.of("access-log: off"))
            + Setup.pool(
                    List.of("failover: { failback: manual }"),
                    Setup.zone("a", "primary", ONE),
                    Setup.zone("b", "backup", OTHER));

    @TempDir
    private static Path folder;

    private static AdminNode node;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @BeforeAll
    static void start() throws Exception {
        node = AdminNode.start(
                folder, TEXT + "cluster: { bind: 127.0.0.1:" + ReservedPort.next() + ", peers: [ 127.0.0.1:9 ] }\n");
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String address() {
        return "127.0.0.1:" + node.admin().address().getPort();
    }

    private int millrace(String... words) {
        return at(address(), words);
    }

    private int at(String address, String... words) {
        List<String> line = new ArrayList<>(List.of(words));
        line.addAll(List.of("--address", address));
        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
        return Commands.execute(new PrintWriter(out, true), new PrintWriter(err, true), line.toArray(String[]::new));
    }

    private static JsonNode endpoint() throws IOException {
        return node.json("/pools/app/endpoints/" + ONE);
    }

    @Test
    void drainsAnEndpointAndLetsTheConfigurationHoldAgain() throws Exception {
        assertThat(millrace("ctl", "drain", "app/" + ONE, "--reason", "new disk", "--for", "1h"))
                .as(err.toString())
                .isZero();
        assertThat(out.toString()).contains("app", ONE, "draining");
        assertThat(endpoint().at("/availability").asString()).isEqualTo("closed");
        assertThat(node.json("/overrides").at("/overrides/0/reason").asString()).isEqualTo("new disk");
        assertThat(node.json("/overrides").at("/overrides/0").has("until")).isTrue();
        assertThat(millrace("ctl", "status")).isZero();
        assertThat(out.toString()).contains("app/" + ONE + ": draining, until ", "by anonymous: new disk");

        assertThat(millrace("ctl", "restore", ONE)).as(err.toString()).isZero();
        assertThat(endpoint().at("/state").asString()).isEqualTo("ready");
        assertThat(millrace("ctl", "restore", ONE)).isEqualTo(1);
        assertThat(err).hasToString("millrace: there is no override\n");
    }

    @Test
    @Tag("admin")
    void drainsAZoneInAllPoolsAndSetsAWeight() throws Exception {
        assertThat(millrace("ctl", "maintain", "a")).as(err.toString()).isZero();
        assertThat(endpoint().at("/state").asString()).isEqualTo("maintenance");
        assertThat(millrace("ctl", "restore", "a")).isZero();
        assertThat(endpoint().at("/state").asString()).isEqualTo("ready");

        assertThat(millrace("ctl", "weight", "app/" + ONE, "7"))
                .as(err.toString())
                .isZero();
        assertThat(endpoint().at("/weight").asInt()).isEqualTo(7);
        assertThat(millrace("ctl", "restore", "app/" + ONE)).isZero();
        assertThat(millrace("ctl", "weight", "app/a", "7")).isEqualTo(2);
        assertThat(err.toString()).contains("a zone has no weight").hasLineCount(1);
    }

    @Test
    @Tag("admin")
    void letsTrafficReturnToAZoneThatIsReadyAgain() throws Exception {
        assertThat(millrace("ctl", "drain", "a")).as(err.toString()).isZero();
        Await.until("the backup serves", () -> share(1) == 100);
        assertThat(millrace("ctl", "ready", "a")).as(err.toString()).isZero();
        assertThat(out.toString()).contains(ONE, " up\n");
        assertThat(share(1)).isEqualTo(100);
        Await.until("the zone waits for the word", () -> pools().contains("100 % on backups, may fail back\n"));

        assertThat(millrace("ctl", "failback", "app", "--reason", "it is night"))
                .as(err.toString())
                .isZero();
        assertThat(CapturedLog.attached().lines())
                .anyMatch(line ->
                        line.message().equals("admin: failback of pool app, by anonymous from 127.0.0.1: it is night"));
        Await.until("a first step back", () -> share(0) > 0);
        assertThat(pools()).contains(" % on backups\n");
        assertThat(millrace("ctl", "events")).isZero();
        assertThat(out.toString()).contains("failback by anonymous from 127.0.0.1: it is night");
        assertThat(millrace("ctl", "failback", "app")).isEqualTo(1);
        assertThat(err).hasToString("millrace: no tier of this pool is waiting for failback\n");
    }

    private String pools() {
        assertThat(millrace("ctl", "pools")).as(err.toString()).isZero();
        return out.toString();
    }

    private static double share(int tier) {
        try {
            return node.json("/pools/app").at("/tiers/" + tier + "/share").asDouble();
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }

    @Test
    @Tag("admin")
    void suggestsTheNameThatWasMeant() {
        assertThat(millrace("ctl", "drain", "ap/" + ONE)).isEqualTo(2);
        assertThat(err)
                .hasToString(
                        "millrace: no endpoint or zone is called ap/" + ONE + " (did you mean app/" + ONE + "?)\n");
        assertThat(millrace("ctl", "drain", "app")).isEqualTo(2);
        assertThat(err.toString()).contains("did you mean app/a or ");
        assertThat(millrace("ctl", "endpoints", "apq")).isEqualTo(2);
        assertThat(err.toString()).contains("did you mean app?");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status",
                "pools",
                "endpoints",
                "events",
                "sessions",
                "config",
                "connections",
                "cluster",
                "reload"
            })
    @Tag("admin")
    void tellsTheSameToPeopleAndPrograms(String view) throws Exception {
        assertThat(millrace("ctl", view, "--json")).as(err.toString()).isZero();
        assertThat(new ObjectMapper().readTree(out.toString()).isObject()).isTrue();
        assertThat(millrace("ctl", view)).as(err.toString()).isZero();
        assertThat(out.toString()).doesNotStartWith("{").doesNotContain("\u001b");
    }

    @Test
    @Tag("admin")
    void tellsWhatChangesAsItHappensUntilTheNodeEnds(@TempDir Path own) throws Exception {
        Thread following;
        try (AdminNode watched = AdminNode.start(own, TEXT)) {
            String address = "127.0.0.1:" + watched.admin().address().getPort();
            following = new Thread(() -> at(address, "ctl", "events", "--follow"), "events");
            following.setDaemon(true);
            following.start();
            for (int weight = 3; weight < 6; weight++) {
                String line = "READY weight " + weight + "  (anonymous from 127.0.0.1)";
                watched.change("/pools/app/endpoints/" + OTHER, "{\"weight\": " + weight + "}");
                Await.until(line, () -> out.toString().contains(line));
            }
        }
        following.join(10_000);
        assertThat(err.toString()).startsWith("millrace: the node has ended the events");
        assertThat(out.toString().lines()).hasSize(3).doesNotHaveDuplicates();
    }

    @Test
    @Tag("admin")
    void showsOnePictureToAScript() {
        assertThat(millrace("top", "--once")).as(err.toString()).isZero();
        assertThat(out.toString()).startsWith("test  Millrace ").contains("REQ/S", "app/" + ONE, "app/" + OTHER);
    }

    @Test
    @Tag("admin")
    void tellsProgramsHowAllStandsOnceASecond(@TempDir Path own) throws Exception {
        assertThat(millrace("top", "--json", "--once")).as(err.toString()).isZero();
        assertThat(out.toString()).hasLineCount(1);
        Thread watching;
        try (AdminNode watched = AdminNode.start(own, TEXT)) {
            String address = "127.0.0.1:" + watched.admin().address().getPort();
            watching = new Thread(() -> at(address, "top", "--json"), "top");
            watching.setDaemon(true);
            watching.start();
            Await.until("two lines", () -> out.toString().lines().count() > 1);
        }
        watching.join(10_000);
        for (String line : out.toString().lines().toList()) {
            assertThat(new ObjectMapper().readTree(line).at("/node/name").asString())
                    .isEqualTo("test");
        }
        assertThat(err.toString()).matches("millrace: (nobody answers|no answer) .*\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"q", CTRL_C})
    @Tag("admin")
    void fitsTheTerminalAndLeavesItAsItWas(String key) throws Exception {
        String shown = onTerminal(12, 60, key);
        String before = shown.lines().findFirst().orElseThrow();
        assertThat(before).matches("[0-9a-f:]{20,}");
        assertThat(shown.strip()).endsWith("\u001b[?25h\u001b[?1049l" + before);
        String picture = shown.substring(shown.indexOf("\u001b[H") + 3, shown.indexOf("\u001b[J"));
        assertThat(picture).startsWith("test  Millrace ").contains("REQ/S");
        assertThat(picture.lines().map(line -> line.replaceAll("\u001b\\[[0-9]*[mK]", "")))
                .hasSizeLessThanOrEqualTo(12)
                .allMatch(line -> line.length() <= 60);
    }

    /** All that {@code top} writes to a terminal where {@code key} is typed at its first picture, between two reports of its settings. */
    private static String onTerminal(int height, int width, String key) throws IOException {
        String top = "\"$JAVA\" -XX:TieredStopAtLevel=1 -Dmillrace.terminal=true -cp \"$CLASSES\" "
                + Main.class.getName() + " top --address " + address();
        ProcessBuilder builder = new ProcessBuilder(
                "env",
                "--default-signal=INT",
                "timeout",
                "--foreground",
                "60",
                "script",
                "-qec",
                "trap : INT; stty rows " + height + " cols " + width + "; stty -g; " + top + "; stty -g",
                "/dev/null");
        builder.environment()
                .put(
                        "JAVA",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString());
        builder.environment().put("CLASSES", System.getProperty("java.class.path"));
        Process process = builder.redirectErrorStream(true).start();
        StringBuilder shown = new StringBuilder();
        try (Reader in = process.inputReader();
                Writer typing = process.outputWriter()) {
            boolean typed = false;
            for (int next = in.read(); next >= 0; next = in.read()) {
                shown.append((char) next);
                if (!typed && shown.indexOf("\u001b[J") >= 0) {
                    typing.write(key);
                    typing.flush();
                    typed = true;
                }
            }
        }
        return shown.toString();
    }

    @Test
    void getsInWithATokenOrACertificate(@TempDir Path own) throws Exception {
        X509Bundle operators = Certificates.newAuthority("operators");
        Certificates.writeAuthority(own, "operators", operators);
        Certificates.write(own, "lb", Certificates.ecdsa("127.0.0.1"));
        Path tokens = Files.writeString(own.resolve("tokens"), "alice 0123456789abcdef0123456789abcdef\n");
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-------"));
        String ca =
                Certificates.writeAuthority(own, "ca", Certificates.authority()).toString();
        Certificates.PemFiles bob = Certificates.write(own, "bob", Certificates.client(operators, "CN=bob"));
        String admin = "admin: { bind: 127.0.0.1:0, token-file: tokens,"
                + " tls: { certificate: lb.pem, key: lb.key, client-ca: operators.pem } }\n";
        try (AdminNode closed = AdminNode.start(own, TEXT.replaceFirst("admin: .*\n", admin))) {
            String address = "https://127.0.0.1:" + closed.admin().address().getPort();
            assertThat(at(address, "ctl", "pools")).isEqualTo(1);
            assertThat(err.toString())
                    .startsWith("millrace: no TLS with https://")
                    .hasLineCount(1);
            assertThat(at(address, "ctl", "pools", "--ca", ca)).isEqualTo(1);
            assertThat(err.toString()).contains(" wants to know who you are ").hasLineCount(1);
            assertThat(at(address, "ctl", "pools", "--ca", ca, "--token-file", tokens.toString()))
                    .as(err.toString())
                    .isZero();
            String[] asBob = {
                "ctl",
                "--ca",
                ca,
                "--certificate",
                bob.chain().toString(),
                "--key",
                bob.key().toString(),
                "pools"
            };
            assertThat(at(address, asBob)).as(err.toString()).isZero();
        }
    }

    @Test
    void saysInOneLineThatNobodyAnswers() {
        assertThat(at("http://127.0.0.1:1", "ctl", "status")).isEqualTo(1);
        assertThat(err.toString())
                .startsWith("millrace: nobody answers at http://127.0.0.1:1 ")
                .hasLineCount(1);
    }

    @Test
    void asksAnOlderNodeForItsWholeStatus() throws Exception {
        HttpServer older = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        older.createContext("/status", exchange -> {
            byte[] body = "{\"pools\":[{\"name\":\"shop\"}]}".getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(exchange.getRequestURI().getQuery() == null ? 200 : 400, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        older.start();
        try {
            assertThat(at("http://127.0.0.1:" + older.getAddress().getPort(), "ctl", "pools"))
                    .as(err.toString())
                    .isZero();
            assertThat(out.toString()).contains("shop");
        } finally {
            older.stop(0);
        }
    }

    @Test
    void obeysNothingThatANameSays() throws Exception {
        String hostile = "\\u001b]0;owned\\u0007\\u009b31m\\u202e";
        String answer = "{\"pools\":[{\"name\":\"" + hostile + "\",\"mode\":\"" + hostile + "\"}]}";
        try (RecordingBackend impostor = RecordingBackend.start(BackendScript.ok(answer))) {
            for (String[] words :
                    new String[][] {{"ctl", "pools"}, {"ctl", "pools", "--json"}, {"ctl", "drain", "x"}}) {
                at(impostor.address(), words);
                assertThat(out.toString() + err).contains("x".equals(words[words.length - 1]) ? "called x" : "owned");
                assertThat((out.toString() + err).chars().filter(c -> c != '\n'))
                        .allMatch(character -> character >= ' ' && character <= '~');
            }
        }
    }
}
