package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The admin and cluster ports of a process that has no file descriptor left. */
@Tag("traffic")
class ControlPortExhaustionIT {
    private static void limitDescriptors(MillraceProgram node, int limit) throws Exception {
        Process prlimit =
                new ProcessBuilder("prlimit", "--pid=" + node.process().pid(), "--nofile=" + limit + ":").start();
        assertThat(prlimit.waitFor()).isZero();
    }

    private static RawClient connect(int port) throws Exception {
        return RawClient.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    @Test
    void acceptingPausesQuietlyAndResumes(@TempDir Path directory) throws Exception {
        int admin = ReservedPort.next();
        int cluster = ReservedPort.next();
        String config = """
        admin: { bind: "127.0.0.1:%d" }
        cluster: { bind: "127.0.0.1:%2$d", peers: [ "127.0.0.1:%2$d" ], detection: fast }
        listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, routes: [ { respond: { status: 204 } } ] } ]
        """.formatted(admin, cluster);
        try (MillraceProgram node = new MillraceProgram(directory.resolve("lb.yaml"), config)) {
            ProcessHandle process = ProcessHandle.of(node.process().pid()).orElseThrow();
            limitDescriptors(node, 3);
            connect(cluster).close();
            try (RawClient client = connect(admin)) {
                Await.until("the pause is logged", () -> node.process().count("admin: accepting pauses") > 0);
                Duration cpuLimit =
                        process.info().totalCpuDuration().orElseThrow().plusSeconds(1);
                assertThat(Await.holdsWithin(
                                Duration.ofSeconds(2),
                                () -> process.info()
                                                .totalCpuDuration()
                                                .orElseThrow()
                                                .compareTo(cpuLimit)
                                        > 0))
                        .as("it spins")
                        .isFalse();
                assertThat(String.join("\n", node.process().lines())).hasSizeLessThan(50_000);

                limitDescriptors(node, 1024);
                assertThat(client.exchange("GET /ready HTTP/1.1\r\nHost: localhost\r\n\r\n")
                                .status())
                        .isEqualTo(200);
            }
        }
    }
}
