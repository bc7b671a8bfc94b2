package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.SwitchableCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@code /ready?pool=NAME}. */
@ExtendWith(CleanState.class)
@Tag("lab")
class PoolReadinessIT {

    private static final String UNCHECKED = """
            listeners: [ { name: web, bind: 127.0.0.1:0, protocol: tcp, pool: a } ]
            pools: [ { name: a, endpoints: [ 127.0.0.1:9 ] }, { name: b, endpoints: [ 127.0.0.1:9 ] } ]
            """;

    @TempDir
    private Path directory;

    @Test
    @ExpectedLog({"ENDPOINT_DOWN", "PANIC_ENTERED"})
    void aPoolThatOnlyFailsOpenIsNotReady() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("served"));
                SwitchableCheck check = new SwitchableCheck();
                AdminNode node = AdminNode.start(directory, """
                        admin: { bind: 127.0.0.1:0 }
                        listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web } ]
                        pools:
                          - name: web
                            health-check: { type: http, port: %d, interval: 100ms, timeout: 5s, rise: 1, fall: 1 }
                            endpoints: [ 127.0.0.1:%d ]
                        """.formatted(check.port(), backend.port()))) {
            awaitStatus(node, 200);
            check.passes(false);
            awaitStatus(node, 503);
            assertThat(node.get("/ready?pool=web").text()).contains("pool web has no healthy endpoint");
            assertThat(node.get("/ready").status()).isEqualTo(200);
            try (RawClient client =
                    RawClient.connect(node.node().addresses("web").get(0))) {
                assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").text())
                        .isEqualTo("served");
            }
            check.passes(true);
            awaitStatus(node, 200);
        }
    }

    @Test
    @Tag("overload")
    void aPoolThatServesNobodyIsNotReady() throws Exception {
        AtomicInteger status = new AtomicInteger();
        try (RecordingBackend backend = RecordingBackend.start(
                        BackendScript.http(request -> "HTTP/1.1 " + status + " X\r\nContent-Length: 0\r\n\r\n"));
                AdminNode node = AdminNode.start(directory, """
                        admin: { bind: 127.0.0.1:0 }
                        listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web, access-log: off } ]
                        pools: [ { name: web, endpoints: [ 127.0.0.1:%d ] } ]
                        """.formatted(backend.port()));
                RawClient client =
                        RawClient.connect(node.node().addresses("web").get(0))) {
            for (int ready : new int[] {200, 503, 200}) {
                status.set(ready == 200 ? 200 : 500);
                int sent = 0;
                do {
                    assertThat(++sent).isLessThan(400);
                    client.exchange("GET /items/" + sent + " HTTP/1.1\r\nHost: a\r\n\r\n");
                    Pace.pause(Duration.ofMillis(100));
                } while (node.get("/ready?pool=web").status() != ready);
                assertThat(node.get("/ready").status()).isEqualTo(200);
            }
        }
    }

    @Test
    @ExpectedLog("POOL_EMPTY")
    void everyNamedPoolAndTheNodeMustBeReady() throws Exception {
        try (AdminNode node = AdminNode.start(directory, "admin: { bind: 127.0.0.1:0 }\n" + UNCHECKED)) {
            assertThat(node.get("/ready?pool=a&pool=b").status()).isEqualTo(200);
            node.change("/pools/b/endpoints/127.0.0.1:9", "{\"state\": \"draining\"}");
            assertThat(node.get("/ready?pool=a&pool=b").status()).isEqualTo(503);
            assertThat(node.get("/ready?pool=a").status()).isEqualTo(200);
            node.node().announceStop();
            assertThat(node.get("/ready?pool=a").text()).isEqualTo("{\"ready\":false,\"reasons\":[\"stopping\"]}");
        }
    }

    @Test
    void needsNoTokenAndRefusesAnUnknownPool() throws Exception {
        Path tokens = Files.writeString(directory.resolve("tokens"), "ops " + "a1".repeat(32) + "\n");
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-------"));
        try (AdminNode node =
                AdminNode.start(directory, "admin: { bind: 127.0.0.1:0, token-file: tokens }\n" + UNCHECKED)) {
            assertThat(node.get("/ready?pool=a").status()).isEqualTo(200);
            assertThat(node.get("/ready?pool=c").status()).isEqualTo(404);
            assertThat(node.get("/ready?pool=").text()).contains("no such pool");
        }
    }

    private static void awaitStatus(AdminNode node, int status) {
        Await.until("status " + status, () -> {
            try {
                return node.get("/ready?pool=web").status() == status;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }
}
