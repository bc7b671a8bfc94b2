package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Reloads by the API, and of the API. */
@ExtendWith(CleanState.class)
@Tag("lab")
class AdminReloadIT {

    private static final String STATUS = "GET /status HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final String REST = """
            listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
            pools: [ { name: app, zones: [ { name: a, endpoints: [ 127.0.0.1:9 ] } ] } ]
            alarms: [ { name: chat, on: failover, webhook: "https://chat.example.com/very-secret" } ]
            """;

    @TempDir
    private Path folder;

    @AutoClose
    private AdminNode node;

    @BeforeEach
    void start() throws Exception {
        node = AdminNode.start(folder, "admin: { bind: 127.0.0.1:0 }\n" + REST);
    }

    @Test
    void tellsWhatRunsWithoutSecrets() throws Exception {
        WireResponse response = node.get("/config");
        assertThat(response.text()).doesNotContain("secret");
        JsonNode config = AdminNode.json(response);
        assertThat(config.at("/file").asString())
                .isEqualTo(folder.resolve("lb.yaml").toString());
        assertThat(config.at("/sha256").asString()).hasSize(64);
        assertThat(config.at("/configuration/alarms/0/webhook").asString()).isEqualTo("***");
        assertThat(config.at("/configuration/node/workers").asInt()).isOne();
        assertThat(config.has("lastReload")).isFalse();
    }

    @Test
    @ExpectedLog({"reload refused", "lb.yaml:"})
    void tellsWhatCameOfAReload() throws Exception {
        assertThat(AdminNode.json(node.post("/reload", "{}")).at("/outcome").asString())
                .isEqualTo("ok");
        String before = node.json("/config").at("/sha256").asString();

        node.edit("admin: { bind: 127.0.0.1:0 }\nlisteners: []\n");
        WireResponse refused = node.post("/reload", "{\"reason\": \"a try\"}");
        assertThat(refused.status()).isEqualTo(422);
        assertThat(AdminNode.json(refused).at("/outcome").asString()).isEqualTo("invalid");
        assertThat(refused.text()).contains("lb.yaml:3:12: listeners: empty list");
        JsonNode config = node.json("/config");
        assertThat(config.at("/sha256").asString()).isEqualTo(before);
        assertThat(config.at("/lastReload/outcome").asString()).isEqualTo("invalid");
        assertThat(CapturedLog.attached().lines())
                .anyMatch(line -> line.message().equals("admin: reload, by anonymous from 127.0.0.1: a try"));
    }

    /** Else whoever was there before a token was asked for could go on without one. */
    @Test
    void connectionsEndWithTheAddressThatTheyCameTo() throws Exception {
        writeTokens();
        try (RawClient idle = node.connect();
                RawClient operator = node.connect();
                RawClient listening = node.connect()) {
            assertThat(idle.exchange(STATUS).status()).isEqualTo(200);
            listening.send("GET /events HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n");
            assertThat(listening.reader().responseHead().status()).isEqualTo(200);
            node.edit("admin: { bind: 127.0.0.1:" + ReservedPort.next() + ", token-file: tokens }\n" + REST);
            WireResponse reloaded = operator.exchange(AdminNode.postOf("/reload", "{}"));
            assertThat(AdminNode.json(reloaded).at("/outcome").asString()).isEqualTo("ok");
            assertThat(reloaded.fields().all("connection")).containsExactly("close");
            for (RawClient each : List.of(idle, operator, listening)) {
                assertThat(each.ending()).isEqualTo(Ending.FIN);
            }
        }
    }

    private void writeTokens() throws IOException {
        Path tokens = Files.writeString(folder.resolve("tokens"), "alice " + "0123456789abcdef".repeat(2) + "\n");
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-------"));
    }

    @Test
    void movesToAnAddressThatHasItsOwnInIt() throws Exception {
        writeTokens();
        int port = ReservedPort.next();
        node.edit("admin: { bind: \"127.0.0.1:" + port + "\" }\n" + REST);
        assertThat(node.reloads().reload().problems()).isEmpty();
        node.edit("admin: { bind: \"0.0.0.0:" + port + "\", token-file: tokens }\n" + REST);
        assertThat(node.reloads().reload().problems()).isEmpty();
        assertThat(node.admin().address().getAddress().isAnyLocalAddress()).isTrue();
        assertThat(node.get("/status").status()).isEqualTo(401);
    }

    @Test
    @ExpectedLog("not all host names were answered")
    void aReloadThatWaitsForASilentNameServerHoldsNoOrderUp() throws Exception {
        try (DatagramSocket silent = new DatagramSocket(0, InetAddress.getLoopbackAddress());
                Background clients = new Background();
                RawClient operator = node.connect()) {
            String dns = "dns: { timeout: 30s, servers: [ \"127.0.0.1:" + silent.getLocalPort() + "\" ] }\n";
            String named = REST.replace("127.0.0.1:9 ]", "127.0.0.1:9, backend.example.com:9 ]");
            node.edit("admin: { bind: 127.0.0.1:0 }\n" + dns + named);
            Future<WireResponse> reload = clients.start(() -> node.post("/reload", "{}"));
            silent.receive(new DatagramPacket(new byte[512], 512));
            WireResponse changed =
                    operator.exchange(AdminNode.postOf("/pools/app/endpoints/127.0.0.1:9", "{\"weight\": 5}"));
            assertThat(AdminNode.json(changed).at("/weight").asInt()).isEqualTo(5);
            assertThat(reload.isDone()).isFalse();
            assertThat(Background.result(reload).status()).isEqualTo(200);
        }
    }

    @Test
    void movesToAnotherAddressAndGoesAway() throws Exception {
        InetSocketAddress first = node.admin().address();
        int free = ReservedPort.next();
        node.edit("admin: { bind: 127.0.0.1:" + free + " }\n" + REST);
        assertThat(node.post("/reload", "{}").status()).isEqualTo(200);
        assertThat(node.admin().address().getPort()).isEqualTo(free);
        assertThat(node.get("/health").status()).isEqualTo(200);
        awaitRefused(first);

        InetSocketAddress second = node.admin().address();
        node.edit(REST);
        assertThat(node.reloads().reload().problems()).isEmpty();
        assertThat(node.admin().address()).isNull();
        awaitRefused(second);
    }

    /* The kernel takes connections of a closed socket until its selector has been asked once more. */
    private static void awaitRefused(InetSocketAddress address) {
        Await.until("connections to " + address + " are refused", () -> {
            try {
                RawClient.connect(address).close();
                return false;
            } catch (ConnectException refused) {
                return true;
            } catch (IOException cut) {
                return false;
            }
        });
    }

    @Test
    @ExpectedLog({"reload refused", "s3cret"})
    void theStatusThatAnyLocalUserCanReadQuotesNoValueOfARefusedFile() throws Exception {
        node.edit("node: { workers: s3cret }\nadmin: { bind: 127.0.0.1:0 }\n" + REST);

        assertThat(node.post("/reload", "{}").text()).contains("s3cret");
        assertThat(node.json("/status").toString()).contains("node.workers").doesNotContain("s3cret");
        assertThat(node.json("/reload/status").toString()).doesNotContain("s3cret");
    }

    @Test
    @ExpectedLog("reload failed")
    void anAddressThatIsTakenChangesNothing() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            node.edit("admin: { bind: 127.0.0.1:" + taken.getLocalPort() + " }\n"
                    + REST.replace("name: web", "name: other"));
            JsonNode result = AdminNode.json(node.post("/reload", "{}"));
            assertThat(result.at("/outcome").asString()).isEqualTo("failed");
            assertThat(result.at("/problems/0").asString())
                    .startsWith("admin: cannot bind 127.0.0.1:" + taken.getLocalPort());
            assertThat(node.json("/status").at("/listeners/0/name").asString()).isEqualTo("web");
        }
    }
}
