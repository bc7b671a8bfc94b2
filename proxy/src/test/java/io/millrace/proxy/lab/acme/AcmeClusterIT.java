package io.millrace.proxy.lab.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.CommandProcess;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Millrace processes behind one address share a certificate from a real Pebble. The test forwards that address. */
@Tag("acme")
@ExtendWith(OwnNetwork.class)
class AcmeClusterIT {
    private static final String WWW = "www.example.test";
    private static final String ORDERING = "acme: ordering a certificate for " + WWW;
    private static final String SETUP = """
            cluster:
              bind: "$ADDRESS:7946"
              peers: [ "127.0.0.1:7946", "127.0.0.2:7946", "127.0.0.3:7946" ]
              detection: wide
              ready-within: 1m
              tls: { certificate: $DIR/member.pem, key: $DIR/member.key, ca: $DIR/ca.pem }
            listeners:
              - { name: web, bind: "$ADDRESS:443", protocol: https, respond: { body: hello }, tls: { acme: [ www.example.test ] } }
            """;
    private static final String WITH_HTTP = SETUP + """
              - { name: plain, bind: "$ADDRESS:80", protocol: http, redirect: { scheme: https } }
            """;

    @Test
    void threeNodesGetOneCertificateThroughANodeThatDidNotOrderAndAFourthJoins(@TempDir Path directory)
            throws Exception {
        try (Pebble ca = new Pebble(directory, Pebble.DAYS_90, false);
                Site site = new Site(directory, 80)) {
            List<AcmeNode> three = site.start(WITH_HTTP, 1, 2, 3);
            AcmeNode ordering = site.awaitOrdering();
            site.forwardTo(three.get(three.indexOf(ordering) == 0 ? 1 : 0));

            String fingerprint = ordering.awaitCertificate(WWW);
            for (AcmeNode node : three) {
                assertThat(node.awaitCertificate(WWW)).isEqualTo(fingerprint);
                assertThat(node.served(ca, WWW)).isEqualTo(fingerprint);
                assertThat(node.entry(WWW).path("orderedBy").asString()).isEqualTo(ordering.name());
            }
            site.nodes.get(ordering).awaitCount("acme: " + WWW + " validated by http-01", 1);

            AcmeNode fourth = site.start(WITH_HTTP, 4).get(0);
            assertThat(fourth.served(ca, WWW)).isEqualTo(fingerprint);

            for (AcmeNode node : site.nodes.keySet()) {
                assertKeysArePrivate(node, site.nodes.get(node));
            }
            assertThat(site.thatOrdered()).containsExactly(ordering);
            assertThat(ca.orders()).isOne();
        }
    }

    @Test
    void anotherNodeFinishesWhenTheOrderingNodeDiesDuringTheValidation(@TempDir Path directory) throws Exception {
        try (Pebble ca = new Pebble(directory, Pebble.DAYS_90, false);
                Site site = new Site(directory, 443)) {
            List<AcmeNode> survivors = new ArrayList<>(site.start(SETUP, 1, 2, 3));
            AcmeNode dead = site.awaitOrdering();
            ca.awaitValidation();
            site.nodes.get(dead).signal("KILL");
            survivors.remove(dead);
            site.forwardTo(survivors.get(0));

            String fingerprint = survivors.get(0).awaitCertificate(WWW);
            for (AcmeNode node : survivors) {
                assertThat(node.awaitCertificate(WWW)).isEqualTo(fingerprint);
                assertThat(node.served(ca, WWW)).isEqualTo(fingerprint);
            }
            assertThat(site.thatOrdered()).hasSize(2);
            assertThat(ca.orders()).isEqualTo(2);
            assertThat(ca.issued()).isOne();
        }
    }

    /** The account key and the certificate's key are in files of the owner, and in no other file, log or response. */
    private static void assertKeysArePrivate(AcmeNode node, ChildProcess process) throws IOException {
        ObjectMapper json = new ObjectMapper();
        StringBuilder visible = new StringBuilder(process.lines().toString());
        for (Map.Entry<String, JsonNode> path :
                json.readTree(node.admin("/openapi.json")).get("paths").properties()) {
            if (path.getValue().has("get") && !path.getKey().contains("{")) {
                // By default, this route counts for ten seconds before it responds.
                String target = path.getKey().equals("/clients") ? "/clients?for=1s" : path.getKey();
                visible.append(node.exchange(9900, AcmeNode.get(node.address() + ":9900", target))
                        .text());
            }
        }
        Path state = node.directory().resolve(node.name());
        List<String> keys = new ArrayList<>();
        try (Stream<Path> files = Files.walk(state)) {
            for (Path file : files.toList()) {
                boolean secret = file.startsWith(state.resolve("acme"));
                if (secret) {
                    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                            .as("%s", file)
                            .isEqualTo(Files.isDirectory(file) ? "rwx------" : "rw-------");
                }
                if (Files.isRegularFile(file) && secret) {
                    JsonNode stored = json.readTree(file.toFile());
                    keys.addAll(stored.findValuesAsString("privateKey"));
                    keys.addAll(stored.findValuesAsString("key"));
                } else if (Files.isRegularFile(file)) {
                    visible.append(Files.readString(file));
                }
            }
        }
        assertThat(keys).hasSize(2);
        assertThat(visible).contains("orderedBy").doesNotContain(keys).doesNotContain("PRIVATE KEY");
    }

    /** The nodes, and one port of their public address. The CA's connections wait there until {@link #forwardTo}. */
    private static final class Site implements AutoCloseable {
        private final Map<AcmeNode, ChildProcess> nodes = new LinkedHashMap<>();
        private final Background background = new Background();
        private final Path directory;
        private final ServerSocket front;

        Site(Path directory, int port) throws Exception {
            this.directory = directory;
            Certificates.write(
                    directory,
                    "member",
                    Certificates.serverBuilder(Algorithm.ecp256, "member")
                            .addExtendedKeyUsageClientAuth()
                            .buildIssuedBy(Certificates.authority()));
            front = new ServerSocket(port, 50, InetAddress.getByName(Pebble.SITE));
        }

        /** Starts the nodes at once, and returns when their listeners are open. */
        List<AcmeNode> start(String setup, int... numbers) throws IOException {
            List<AcmeNode> started = new ArrayList<>();
            for (int number : numbers) {
                AcmeNode node = new AcmeNode(directory, "lb-" + number, "127.0.0." + number);
                nodes.put(node, CommandProcess.start("run", node.write(setup).toString()));
                started.add(node);
            }
            started.forEach(node -> nodes.get(node).awaitLine(line -> line.contains("listener web")));
            return started;
        }

        List<AcmeNode> thatOrdered() {
            return nodes.keySet().stream()
                    .filter(node -> nodes.get(node).count(ORDERING) > 0)
                    .toList();
        }

        AcmeNode awaitOrdering() {
            Poll.until(() -> ORDERING, () -> !thatOrdered().isEmpty());
            return thatOrdered().get(0);
        }

        void forwardTo(AcmeNode node) {
            var unused = background.start(() -> {
                while (true) {
                    Socket client = front.accept();
                    Socket server = new Socket(node.address(), front.getLocalPort());
                    copy(client, server);
                    copy(server, client);
                }
            });
        }

        private void copy(Socket from, Socket to) {
            var unused = background.start(() -> {
                try (to) {
                    return from.getInputStream().transferTo(to.getOutputStream());
                }
            });
        }

        @Override
        public void close() throws IOException {
            front.close();
            background.close();
            for (ChildProcess process : nodes.values()) {
                // Shown only if the test fails.
                process.lines().stream()
                        .filter(line -> line.contains("acme") || line.contains("members"))
                        .forEach(System.out::println);
                process.close();
            }
        }
    }
}
