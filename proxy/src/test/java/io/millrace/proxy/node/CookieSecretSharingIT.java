package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.sessionsync.shared.NodeReports;
import io.netty.pkitesting.CertificateBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sticky cookies without a secret file, across real nodes. */
@Tag("cluster")
final class CookieSecretSharingIT {
    private static final String TLS = ", tls: { certificate: node.pem, key: node.key, ca: ca.pem }";

    @TempDir
    private Path directory;

    private final List<Node> nodes = new ArrayList<>();
    private final List<RecordingBackend> backends = new ArrayList<>();
    private final Map<String, String> addresses = new HashMap<>();
    private String tls = TLS;
    private boolean stores;

    @BeforeEach
    void prepare() throws Exception {
        for (String name : List.of("one", "two", "three")) {
            addresses.put(name, "127.0.0.1:" + ReservedPort.next());
            backends.add(RecordingBackend.start(BackendScript.ok("backend " + backends.size())));
        }
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        Certificates.write(
                directory,
                "node",
                Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, "node", "a.test")
                        .addExtendedKeyUsageClientAuth()
                        .buildIssuedBy(Certificates.authority()));
    }

    @AfterEach
    void stop() throws IOException {
        nodes.forEach(node -> node.stop(Duration.ZERO));
        for (RecordingBackend each : backends) {
            each.close();
        }
    }

    private Config config(String name, String peer) throws IOException {
        String text = """
                node: { name: %s, workers: 1, state-dir: %s }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
                pools: [ { name: app, balance: round-robin, affinity: { cookie: LB }, endpoints: %s } ]
                cluster: { bind: %s, peers: [ %s ], detection: fast%s }
                """.formatted(
                        name,
                        stores ? name : "off",
                        backends.stream().map(RecordingBackend::address).toList(),
                        addresses.get(name),
                        addresses.get(peer),
                        tls);
        Path file = Files.writeString(directory.resolve(name + ".yaml"), text);
        return ((ConfigReader.Valid) ConfigReader.readFile(file)).config();
    }

    /** A node that is its own peer starts alone. */
    private Node start(String name, String peer) throws Exception {
        Node node = Node.start(config(name, peer));
        nodes.add(node);
        return node;
    }

    private static WireResponse get(Node node, String cookie) {
        try (RawClient client = RawClient.connect(node.addresses("web").get(0))) {
            return client.exchange("GET / HTTP/1.1\r\nHost: a\r\nCookie: " + cookie + "\r\n\r\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The backend of each cookie that a node gives to new clients. */
    private static Map<String, String> sessions(Node node) {
        Map<String, String> sessions = new HashMap<>();
        for (int client = 0; client < 3; client++) {
            WireResponse response = get(node, "new=1");
            sessions.put(response.fields().one("set-cookie").split(";", -1)[0], response.text());
        }
        return sessions;
    }

    /** Round robin cannot give the same backend twice in a row. */
    private static boolean keeps(Node node, Map<String, String> sessions) {
        return sessions.entrySet().stream()
                .allMatch(session -> IntStream.range(0, 2)
                        .allMatch(request -> get(node, session.getKey()).text().equals(session.getValue())));
    }

    private static NodeReports reports(Node node) {
        return node.decisions().store().shared().reports();
    }

    private static void await(String what, BooleanSupplier condition) {
        Await.until(Duration.ofSeconds(30), () -> what, condition);
    }

    @Test
    void nodesThatComeAndGoKeepEveryClientFromTheirFirstRequestAndAddNoSecret() throws Exception {
        Node one = start("one", "one");
        Map<String, String> sessions = sessions(one);
        Node two = start("two", "one");
        assertThat(keeps(two, sessions)).isTrue();
        one.stop(Duration.ZERO);
        Node three = start("three", "two");

        assertThat(keeps(three, sessions)).isTrue();
        assertThat(sessions(three)).isEqualTo(sessions);
        await("the report of the last node", () -> !reportOf("three", two).isEmpty());
        assertThat(reportOf("three", two)).hasSize(1);
    }

    private static List<SecretRing.Entry> reportOf(String name, Node at) {
        var report = CookieSecretSharing.TOPIC.current(reports(at)).get(name);
        try {
            return report == null ? List.of() : SecretRing.ofReport(report).secrets();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void nodesThatWereApartAcceptAndStoreEachOthersCookiesAndThenSignAlike() throws Exception {
        stores = true;
        Node one = start("one", "one");
        Node two = start("two", "two");
        Map<String, String> ofOne = sessions(one);
        Map<String, String> ofTwo = sessions(two);
        assertThat(keeps(two, ofOne)).isFalse();

        two.reload(config("two", "one"));
        await("both secrets on both nodes", () -> keeps(one, ofTwo) && keeps(two, ofOne));
        assertThat(keeps(two, ofTwo)).isTrue();
        assertThat(sessions(two)).isEqualTo(ofOne);

        one.stop(Duration.ZERO);
        two.stop(Duration.ZERO);
        Node restarted = start("one", "one");
        assertThat(keeps(restarted, ofOne)).isTrue();
        assertThat(keeps(restarted, ofTwo)).isTrue();
    }

    @Test
    void aClusterOnOneMachineNeedsNoTlsForIt() throws Exception {
        tls = "";
        Map<String, String> sessions = sessions(start("one", "one"));

        assertThat(keeps(start("two", "one"), sessions)).isTrue();
    }
}
