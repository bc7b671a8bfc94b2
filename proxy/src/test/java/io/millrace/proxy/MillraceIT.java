package io.millrace.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.search.Search;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(CleanState.class)
final class MillraceIT {
    @TempDir
    Path directory;

    private static String responding(String body) {
        return """
                node: { name: edge, workers: 1 }
                admin: { bind: "127.0.0.1:0" }
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, routes: [ { respond: { body: %s } } ] }
                """.formatted(body);
    }

    private static String relaying(int port) {
        return responding("one") + """
                  - { name: db, bind: "127.0.0.1:0", protocol: tcp, pool: db }
                pools: [ { name: db, health-check: off, endpoints: [ "127.0.0.1:%d" ] } ]
                """.formatted(port);
    }

    private static Millrace start(String text) {
        return Millrace.builder().yaml(text).start();
    }

    private static String call(InetSocketAddress address, String request) throws IOException {
        String rest =
                request.startsWith("POST") ? "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}" : "\r\n";
        try (RawClient client = RawClient.connect(address)) {
            return client.exchange(request + " HTTP/1.1\r\nHost: 127.0.0.1\r\n" + rest)
                    .text();
        }
    }

    @Test
    void aReloadFromTextKeepsThePortsAndCanBeRolledBack() throws IOException {
        try (Millrace millrace = start(responding("one"))) {
            InetSocketAddress web = millrace.address("web");
            InetSocketAddress admin = millrace.adminAddress();

            millrace.reload(responding("two") + "reload: { guard: { window: 5m } }");

            assertThat(call(web, "GET /")).isEqualTo("two");
            assertThat(call(admin, "GET /config")).contains("\"two\"");
            assertThat(call(admin, "GET /reload/status")).contains("watching");
            call(admin, "POST /rollback");
            assertThat(call(web, "GET /")).isEqualTo("one");
        }
    }

    @Test
    @ExpectedLog("reload refused|protocol")
    void aProblemNamesItsFileAndLineAndChangesNothing() throws IOException {
        String wrong = responding("two").replace("http,", "htp,");
        assertThatThrownBy(() -> start(wrong))
                .isInstanceOf(MillraceException.class)
                .hasMessageStartingWith("(text):4:");
        Path file = Files.writeString(directory.resolve("a.yaml"), responding("one"));
        try (Millrace millrace = Millrace.builder().file(file).start()) {
            Files.writeString(file, wrong);

            MillraceException refused = catchThrowableOfType(MillraceException.class, millrace::reload);

            assertThat(refused.file()).isEqualTo(file.toString());
            assertThat(refused.line()).isEqualTo(4);
            assertThat(refused).hasMessageContaining("htp");
            assertThat(call(millrace.address("web"), "GET /")).isEqualTo("one");
        }
    }

    @Test
    void aTextResolvesPathsAsTheFileDoesUntilTheFileIsReloaded() throws IOException {
        Path file = Files.writeString(directory.resolve("a.yaml"), responding("one"));
        Files.writeString(
                directory.resolve("more.yaml"),
                "listeners: [ { name: more, bind: '127.0.0.1:0', protocol: http, routes: [ { respond: { body: more } } ] } ]");
        try (Millrace millrace = Millrace.builder().file(file).start()) {
            millrace.reload(responding("two") + "include: [ more.yaml ]");
            assertThat(call(millrace.address("more"), "GET /")).isEqualTo("more");

            millrace.reload();
            assertThatThrownBy(() -> millrace.address("more"))
                    .hasMessage("no listener \"more\" (expected: one of [web])");
        }
    }

    @Test
    @ExpectedLog("reload refused|no configuration file")
    void aNodeFromTextHasNoFileToReload() throws IOException {
        try (Millrace millrace = start(responding("one"))) {
            assertThatThrownBy(millrace::reload)
                    .isInstanceOf(MillraceException.class)
                    .hasMessageContaining("no configuration file");
            assertThat(call(millrace.adminAddress(), "POST /reload")).contains("no configuration file");
            assertThat(call(millrace.adminAddress(), "POST /reload/preview")).contains("no configuration file");
        }
    }

    @Test
    void aSecondNodeTakesNeitherTheAdminPortNorTheStateDirectory() throws IOException {
        String text = responding("one").replace("workers: 1", "workers: 1, state-dir: " + directory);
        try (Millrace first = start(text)) {
            String samePort = responding("two")
                    .replaceFirst(":0", ":" + first.adminAddress().getPort());
            assertThatThrownBy(() -> start(samePort))
                    .isInstanceOf(MillraceException.class)
                    .hasMessageContaining("admin: cannot bind");
            assertThatThrownBy(() -> start(text))
                    .isInstanceOf(MillraceException.class)
                    .hasMessageContaining("in use by another node");

            assertThat(Files.readString(Path.of("/proc/locks")))
                    .as("the lock against other processes")
                    .contains(":" + Files.getAttribute(directory.resolve("lock"), "unix:ino") + " ");
        }
        start(text).close();
    }

    @Test
    void closeWaitsForConnectionsUntilItIsInterrupted() throws Exception {
        try (ServerSocket backend = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Millrace millrace = start(relaying(backend.getLocalPort()));
                RawClient client = RawClient.connect(millrace.address("db"));
                Socket accepted = backend.accept()) {
            Thread closing = new Thread(millrace::close);
            closing.start();
            Await.until("the node drains", () -> closing.getState() == Thread.State.TIMED_WAITING);

            client.send("x");
            assertThat(accepted.getInputStream().read()).isEqualTo('x');
            assertThat(call(millrace.adminAddress(), "GET /ready")).contains("false");

            closing.interrupt();
            Await.until("close returns", () -> !closing.isAlive());
            assertThatThrownBy(millrace::reload).hasMessage("the node is closed");
        }
    }

    @Test
    void twoNodesShareARegistryWhichFollowsReloadsAndCloses() throws IOException {
        MeterRegistry registry = new SimpleMeterRegistry();
        Millrace.Builder builder =
                Millrace.builder().yaml(responding("one")).registry(new CompositeMeterRegistry().add(registry));
        try (Millrace first = builder.start()) {
            try (Millrace second = builder.start()) {
                call(second.address("web"), "GET /");
                Await.until("the request is timed", () -> timed(registry, "edge-2"));
                assertThat(timed(registry, "edge")).isFalse();
            }
            assertThat(registry.getMeters())
                    .allMatch(meter -> "edge".equals(meter.getId().getTag("millrace.node")));

            first.reload(relaying(1));
            assertThat(registry.getMeters()).anyMatch(meter -> meter.getId().getTag("endpoint") != null);
            assertThat(registry.get("millrace.reload")
                            .tag("result", "ok")
                            .functionCounter()
                            .count())
                    .isOne();
            assertThat(first.metrics()
                            .get("millrace.reload")
                            .tag("result", "ok")
                            .counter()
                            .count())
                    .isOne();
            assertThat(call(first.adminAddress(), "GET /metrics")).contains("millrace_reload_total{result=\"ok\"} 1");

            call(first.adminAddress(), "POST /rollback");
            Await.until(
                    "the endpoint is gone",
                    () -> registry.getMeters().stream()
                            .allMatch(meter -> meter.getId().getTag("endpoint") == null));
        }
        assertThat(registry.getMeters()).isEmpty();
        assertThat(registry.isClosed()).isFalse();
    }

    private static boolean timed(MeterRegistry registry, String node) {
        return Search.in(registry).tag("millrace.node", node).tag("listener", "web").functionTimers().stream()
                .anyMatch(timer -> timer.count() == 1);
    }

    @Test
    @Tag("http3")
    void http3KeepsItsChosenPort() throws IOException {
        Certificates.write(directory, "a", Certificates.ecdsa("localhost"));
        String secure = "https, http3: on, tls: { certificates: { certificate: %1$s/a.pem, key: %1$s/a.key } },"
                .formatted(directory);
        try (Millrace millrace = start(responding("one").replace("http,", secure))) {
            InetSocketAddress address = millrace.address("web");
            millrace.reload(responding("two").replace("http,", secure));
            try (Http3Client client = Http3Client.connect(address)) {
                assertThat(client.get("/").body()).isEqualTo("two");
            }
        }
    }

    /** With this many, the kernel would almost always give two sockets with SO_REUSEPORT the same port. */
    @Test
    @Tag("traffic")
    void everyUdpListenerGetsAndKeepsItsOwnPort() {
        List<String> names =
                IntStream.range(0, 600).mapToObj(number -> "u" + number).toList();
        String listeners = names.stream()
                .map("  - { name: %s, bind: '127.0.0.1:0', protocol: udp, pool: db }\n"::formatted)
                .collect(Collectors.joining());
        String text = relaying(1).replace("pools:", listeners + "pools:").replace("workers: 1", "workers: 2");
        try (Millrace millrace = start(text)) {
            List<InetSocketAddress> addresses =
                    names.stream().map(millrace::address).toList();
            assertThat(addresses.stream().distinct().count()).isEqualTo(names.size());
            millrace.reload(text.replace("one", "two"));
            assertThat(names.stream().map(millrace::address)).isEqualTo(addresses);
        }
    }

    @Test
    void aBorrowedFilterIsNotClosed() throws IOException {
        List<String> calls = new CopyOnWriteArrayList<>();
        HttpFilter own = new HttpFilter() {
            @Override
            public FilterResult onRequest(FilterRequest request) {
                calls.add("request");
                return FilterResult.proceed();
            }

            @Override
            public void close() {
                calls.add("close");
            }
        };
        String text = responding("one").replace("routes:", "filters: own, routes:");
        try (Millrace millrace =
                Millrace.builder().yaml(text).filter("own", own).start()) {
            call(millrace.address("web"), "GET /");
        }

        assertThat(calls).containsExactly("request");
    }

    @Test
    void nodesWithCertificatesInDifferentPlacesUseTheSameTagKeys() throws IOException {
        Certificates.write(directory, "a", Certificates.ecdsa("localhost"));
        String files = "{ certificate: %1$s/a.pem, key: %1$s/a.key }".formatted(directory);
        MeterRegistry registry = new SimpleMeterRegistry();
        Millrace.Builder builder = Millrace.builder().yaml(responding("one")).registry(registry);
        try (Millrace first = builder.start();
                Millrace second = builder.start()) {
            first.reload(responding("one").replace("http,", "https, tls: { certificates: " + files + " },"));
            second.reload(relaying(1).replace("off,", "off, tls: " + files + ","));

            assertThat(registry.get("millrace.tls.certificate.left.seconds")
                            .tagKeys("listener", "pool", "section")
                            .gauges())
                    .hasSize(2);
        }
    }

    @Test
    @ExpectedLog("NAME_LOST|POOL_EMPTY")
    void aNameThatNeverResolvedRaisesItsAlarmAndCloseEndsTheCall() throws IOException {
        try (DatagramSocket silentDns = new DatagramSocket(0, InetAddress.getLoopbackAddress());
                ServerSocket webhook = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            webhook.setSoTimeout(10_000);
            Millrace millrace =
                    start(responding("one") + """
                      - { name: db, bind: "127.0.0.1:0", protocol: tcp, pool: db }
                    pools: [ { name: db, endpoints: [ "gone.test.:80" ] } ]
                    dns: { servers: [ "127.0.0.1:%d" ], timeout: 100ms }
                    alarms: [ { name: hook, on: name-lost, timeout: 1m, webhook: "http://127.0.0.1:%d/" } ]
                    """.formatted(silentDns.getLocalPort(), webhook.getLocalPort()));
            try (Socket call = webhook.accept()) {
                call.setSoTimeout(10_000);
                assertThat(call.getInputStream().read()).isEqualTo('P');
                millrace.close();
                assertThat(call.getInputStream().readAllBytes()).asString().contains("HTTP/1.1");
            } finally {
                millrace.close();
            }
        }
    }
}
