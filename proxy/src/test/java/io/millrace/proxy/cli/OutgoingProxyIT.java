package io.millrace.proxy.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real processes with proxy variables, and a proxy that notes each request and refuses it. No name resolves. */
@Tag("lab")
final class OutgoingProxyIT {
    private static final String CREDENTIALS =
            "Proxy-Authorization: Basic " + Base64.getEncoder().encodeToString("ann:s3@cret".getBytes(ISO_8859_1));

    @TempDir
    private Path directory;

    private final List<String> heads = new CopyOnWriteArrayList<>();
    private ServerSocket proxy;

    @BeforeEach
    void startProxy() throws IOException {
        proxy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        new Thread(this::serve, "proxy").start();
    }

    @AfterEach
    void stopProxy() throws IOException {
        proxy.close();
    }

    private void serve() {
        while (!proxy.isClosed()) {
            try (Socket client = proxy.accept()) {
                BufferedReader in = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
                heads.add(in.lines().takeWhile(line -> !line.isEmpty()).collect(Collectors.joining("\n")));
                client.getOutputStream()
                        .write("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n".getBytes(ISO_8859_1));
            } catch (IOException | UncheckedIOException ended) {
                // The client gave up, or the test is over.
            }
        }
    }

    private MillraceProcess start(String... arguments) throws IOException {
        String url = "http://ann:s3%40cret@127.0.0.1:" + proxy.getLocalPort();
        return new MillraceProcess(
                List.of("http_proxy=" + url, "https_proxy=" + url, "no_proxy=direct.test"),
                List.of("-Djdk.net.hosts.file=/dev/null"),
                arguments);
    }

    private void awaitRequest(String start) {
        Await.until(
                Duration.ofSeconds(60),
                () -> start + " among " + heads,
                () -> heads.stream().anyMatch(head -> head.startsWith(start) && head.contains(CREDENTIALS)));
    }

    @Test
    void alarmsExportsAndDemandReportsUseTheProxy() throws Exception {
        Path file = Files.writeString(directory.resolve("lb.yaml"), """
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: tcp, pool: web } ]
                pools: [ { name: web, endpoints: [ "127.0.0.1:%d" ], health-check: { type: tcp } } ]
                alarms:
                  - { name: far, on: endpoint-up, webhook: "https://hook.test/a" }
                  - { name: near, on: endpoint-up, webhook: "https://direct.test/a", retries: 0 }
                metrics: { otlp: { url: "https://collector.test/v1/metrics", interval: 1s } }
                demand-report: { address-pool: east, to: "http://gtm.test/lb" }
                """.formatted(proxy.getLocalPort()));
        try (MillraceProcess millrace = start("run", file.toString())) {
            awaitRequest("CONNECT hook.test:443 ");
            awaitRequest("CONNECT collector.test:443 ");
            awaitRequest("POST http://gtm.test/lb/gtm/pools/east/demand ");
            millrace.awaitLine(line -> line.contains("alarm near"));
            millrace.awaitLine(line -> line.contains("http://gtm.test/lb through the proxy 127.0.0.1:"));

            assertThat(heads).noneMatch(head -> head.contains("direct.test"));
            assertThat(millrace.lines()).noneMatch(line -> line.contains("cret"));
        }
    }

    @Test
    @Tag("process")
    void ctlUsesTheProxy() throws Exception {
        try (MillraceProcess ctl = start("ctl", "status", "--address", "https://node.test:9900")) {
            awaitRequest("CONNECT node.test:9900 ");
            ctl.awaitLine(line -> line.contains("through the proxy 127.0.0.1:"));
        }
    }
}
