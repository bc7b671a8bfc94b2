package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Traffic goes on, and lines that are lost are counted, while the place where the access log goes takes nothing. */
@Tag("lab")
@Timeout(120)
@ExtendWith(CleanState.class)
final class DeadLogIT {

    /** More than a disk of 192 KiB, or the buffers of both kernels and the ring, hold of lines with such a target. */
    private static final int MOST_REQUESTS = 20_000;

    private static final String GET = "GET /" + "x".repeat(1500) + " HTTP/1.1\r\nHost: a\r\n\r\n";

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private final Background background = new Background();

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("served"));
    }

    private TestNode node(String to) throws Exception {
        String log = "access-log: { to: \"" + to + "\", queue: 64KiB }";
        return TestNode.start(1, Setup.http(List.of(log), List.of(), backend.address()));
    }

    private static double dropped(TestNode node) {
        return node.meter("millrace.accesslog.dropped");
    }

    private static double written(TestNode node) {
        return node.meter("millrace.accesslog.lines");
    }

    /** Returns how many exchanges there were, each of which was served. */
    private static int serveUntilLinesAreDropped(TestNode node) throws Exception {
        int served = 0;
        try (RawClient client = node.connect()) {
            while (served < 100 || dropped(node) < 10) {
                assertThat(client.exchange(GET).status()).isEqualTo(200);
                assertThat(++served).isLessThan(MOST_REQUESTS);
            }
        }
        return served;
    }

    @Test
    @ExpectedLog("access log .*No space left on device: lines wait")
    void aFullDiskCostsLinesAloneAndIsWrittenToAgainWhenThereIsRoom(@TempDir Path folder) throws Exception {
        assumeTrue(run("mount", "-t", "tmpfs", "-o", "size=192k", "tmpfs", folder.toString()), "mounting needs root");
        try {
            Path other = Files.write(folder.resolve("other"), new byte[160 * 1024]);
            Path log = folder.resolve("access.log");
            try (TestNode node = node(log.toString())) {
                int served = serveUntilLinesAreDropped(node);
                Files.delete(other);
                Await.until("each line told of", () -> written(node) + dropped(node) == served);
                double before = written(node);
                assertThat(node.exchange(GET).status()).isEqualTo(200);
                Await.until("a line that has room", () -> written(node) == before + 1);
            }
            assertThat(Files.readAllLines(log))
                    .allSatisfy(
                            line -> assertThat(line).startsWith("{\"time\":").endsWith("}"));
        } finally {
            assertThat(run("umount", folder.toString())).isTrue();
        }
    }

    @Test
    void aServerOfSyslogThatReadsNothingCostsLinesAloneAndGetsMoreWhenItReads() throws Exception {
        try (ServerSocket server = new ServerSocket()) {
            server.setReceiveBufferSize(4096);
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (TestNode node = node("syslog+tcp://127.0.0.1:" + server.getLocalPort());
                    Socket silent = server.accept()) {
                int served = serveUntilLinesAreDropped(node);
                background.start(() -> silent.getInputStream().transferTo(OutputStream.nullOutputStream()));
                Await.until("each line told of", () -> written(node) + dropped(node) == served);
                double before = written(node);
                assertThat(node.exchange(GET).status()).isEqualTo(200);
                Await.until("a line that is taken", () -> written(node) == before + 1);
            }
        }
    }

    private static boolean run(String... command) throws Exception {
        return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
    }
}
