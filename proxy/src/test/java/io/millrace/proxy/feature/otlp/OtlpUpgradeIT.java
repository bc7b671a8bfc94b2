package io.millrace.proxy.feature.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which process of an upgrade exports what. */
@Tag("lab")
final class OtlpUpgradeIT {

    private final List<String> exports = new CopyOnWriteArrayList<>();

    @TempDir
    private Path directory;

    private static List<Thread> threads(String exported) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("millrace-otlp-" + exported))
                .toList();
    }

    @Test
    void theOldProcessExportsItsMetricsUntilTheReleaseAndItsSpansUntilItsExit() throws Exception {
        HttpServer collector = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        collector.createContext("/", call -> {
            call.getRequestBody().readAllBytes();
            exports.add(call.getRequestURI().getPath());
            call.sendResponseHeaders(200, -1);
            call.close();
        });
        collector.start();
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"))) {
            String text = Setup.http(List.of(), List.of(), backend.address())
                    + """
                    node: { name: test, workers: 1 }
                    metrics: { otlp: { url: "http://127.0.0.1:%1$d/old/metrics", interval: 10m } }
                    tracing: { sample: 100%%, otlp: { url: "http://127.0.0.1:%1$d/old/traces", interval: 1m } }
                    """.formatted(collector.getAddress().getPort());
            try (UpgradedNode node = new UpgradedNode(directory, text)) {
                Await.until("the first export", () -> exports.contains("/old/metrics"));
                List<Thread> exporters = threads("meters");
                List<Thread> spanExporters = threads("spans");
                assertThat(exporters).isNotEmpty();
                node.edit(text.replace("/old/", "/failed/"));
                try (InProcessUpgrade failing = node.begin()) {
                    failing.fail();
                }
                node.edit(text.replace("/old/", "/new/"));
                node.upgrade();

                Await.until(
                        "the end of the old export", () -> exporters.stream().noneMatch(Thread::isAlive));
                Await.until("the successor's export", () -> exports.contains("/new/metrics"));
                assertThat(spanExporters).isNotEmpty().allMatch(Thread::isAlive);
                assertThat(exports).doesNotContain("/failed/metrics");
            }
        } finally {
            collector.stop(0);
        }
    }
}
