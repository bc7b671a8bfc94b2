package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("process")
final class WarmUpIT {

    @TempDir
    private Path directory;

    private InetSocketAddress admin;

    @Test
    void aNodeWarmsUpWithoutATraceAndAgainForANewPolicy() throws Exception {
        admin = new InetSocketAddress(InetAddress.getLoopbackAddress(), ReservedPort.next());
        Path temp = Files.createDirectory(directory.resolve("temp"));
        Path file = directory.resolve("lb.yaml");
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"))) {
            String config = """
                    node: { warm-up: on }
                    log: { level: debug }
                    admin: { bind: "127.0.0.1:%d" }
                    listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: p, access-log: { to: access.log } } ]
                    pools: [ { name: p, endpoints: [ "%s" ] } ]
                    """.formatted(admin.getPort(), backend.address());
            Files.writeString(file, config);
            try (MillraceProcess node =
                    new MillraceProcess(List.of("-Djava.io.tmpdir=" + temp), "run", file.toString())) {
                assertThat(node.awaitLine(line -> line.contains("WarmUp "))).contains("warm-up complete");
                awaitState("warm");

                assertThat(backend.connections()).isEmpty();
                assertThat(directory.resolve("access.log")).isEmptyFile();
                assertThat(get("/metrics")).contains("listener=\"web\"").doesNotContain("\"sample\"");

                Files.writeString(file, config.replace("pool: p", "pool: p, compression: on"));
                node.signal("HUP");
                awaitState("warming");
                node.signal("TERM");

                assertThat(node.awaitExit()).isZero();
                assertThat(node.lines()).noneMatch(line -> line.matches(".*(sample|WARN|ERROR|TrafficDebug).*"));
                assertThat(temp).isDirectoryNotContaining("glob:**millrace-warm-up*");
            }
        }
    }

    @Test
    void scarceFileDescriptorsAreLeftToRealClients() throws Exception {
        Path file = Files.writeString(directory.resolve("lb.yaml"), """
                node: { warm-up: on }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, respond: { body: hello } } ]
                """);
        List<String> limited = List.of("sh", "-c", "ulimit -n 512 && exec \"$@\"", "sh");
        try (MillraceProcess node = new MillraceProcess(limited, List.of(), "run", file.toString())) {
            assertThat(node.awaitLine(line -> line.contains("WarmUp "))).contains("file descriptors are free");
        }
    }

    private void awaitState(String state) {
        Await.until(
                Duration.ofMinutes(1),
                () -> get("/status"),
                () -> get("/status").contains("\"warmUp\":{\"state\":\"" + state + "\""));
    }

    private String get(String path) {
        try (RawClient client = RawClient.connect(admin)) {
            return client.exchange("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n")
                    .text();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
