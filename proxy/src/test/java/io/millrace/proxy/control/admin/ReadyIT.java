package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.admin.Admin;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** When others ought to send clients here, and when not. */
@ExtendWith(CleanState.class)
@Tag("lab")
class ReadyIT {

    private static final String READY = "GET /ready HTTP/1.1\r\nHost: localhost\r\n\r\n";

    @TempDir
    private Path folder;

    @Test
    @ExpectedLog("the node is stopping")
    void aNodeThatIsToStopSaysSoAndStillServes() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("served"));
                AdminNode node =
                        AdminNode.start(folder, "admin: { bind: 127.0.0.1:0 }\n" + Setup.http(backend.address()))) {
            node.node().announceStop();
            WireResponse ready = node.get("/ready");
            assertThat(ready.status()).isEqualTo(503);
            assertThat(ready.text()).isEqualTo("{\"ready\":false,\"reasons\":[\"stopping\"]}");
            assertThat(node.get("/health").status()).isEqualTo(200);
            try (RawClient client =
                    RawClient.connect(node.node().addresses("web").get(0))) {
                assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").text())
                        .isEqualTo("served");
            }
            assertThat(node.reloads().reload().problems()).containsExactly("the node is stopping");
        }
    }

    @Test
    void aNodeThatWaitsForTheSessionsOfItsClusterSaysSo() throws Exception {
        Certificates.write(folder, "lb", Certificates.ecdsa("localhost"));
        Path file = Files.writeString(folder.resolve("lb.yaml"), """
                admin: { bind: 127.0.0.1:0, tls: { certificate: lb.pem, key: lb.key } }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: tcp, pool: p } ]
                pools: [ { name: p, affinity: { table: { on: source } }, zones: [ { name: z, endpoints: [ 127.0.0.1:9 ] } ] } ]
                cluster: { bind: 127.0.0.1:%d, peers: [ 127.0.0.1:9 ], detection: fast }
                """.formatted(ReservedPort.next()));
        ConfigReader.Valid read = (ConfigReader.Valid) ConfigReader.readFile(file);
        List<WireResponse> answers = new ArrayList<>();
        try (Admin admin = Admin.open(read.config(), Inheritance.none())) {
            Node node = Node.start(read.config(), waiting -> {
                admin.begin(waiting, file, read);
                answers.add(ask(admin, READY));
                answers.add(ask(admin, READY.replace("/ready", "/status")));
            });
            assertThat(answers).extracting(WireResponse::status).containsExactly(503, 200);
            assertThat(answers.get(0).text()).startsWith("{\"ready\":false,\"reasons\":[\"starting\"");
            assertThat(ask(admin, READY).status()).isEqualTo(200);
            node.stop(Duration.ZERO);
        }
    }

    private static WireResponse ask(Admin admin, String request) {
        InetSocketAddress address = admin.address();
        try (RawClient client = RawClient.over(
                TlsClients.context().getSocketFactory().createSocket(address.getAddress(), address.getPort()))) {
            return client.exchange(request);
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }
}
