package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A starting node refuses clients until it serves, so that they try another node. */
class StartingPortsIT {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private static Config config(int port, String more) {
        return TestNode.config(
                1,
                "listeners: [ { name: web, bind: '127.0.0.1:%d', protocol: http, routes: [ { match: { path: /app }, pool: app }, { respond: { status: 204 } } ] } ]\n%s"
                        .formatted(port, more));
    }

    private static Config clustered(int port) throws IOException {
        return config(port, """
        pools: [ { name: app, endpoints: [ '127.0.0.1:%d' ] } ]
        cluster: { bind: '127.0.0.1:%2$d', peers: [ '127.0.0.1:%2$d' ], detection: fast }
        """.formatted(ReservedPort.next(), ReservedPort.next()));
    }

    private static FutureTask<Node> startInBackground(Config config) {
        FutureTask<Node> start = new FutureTask<>(() -> Node.start(config));
        new Thread(start).start();
        return start;
    }

    private static String statusLine(int port) throws IOException {
        try (Socket client = new Socket(LOOPBACK, port)) {
            client.setSoTimeout(10_000);
            client.getOutputStream().write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            return new String(client.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
        } catch (ConnectException refused) {
            return "refused";
        }
    }

    @Test
    void refusesWhileDiscoveryLoads() throws Exception {
        int port = ReservedPort.next();
        try (ServerSocket consul = new ServerSocket(0, 1, LOOPBACK)) {
            consul.setSoTimeout(10_000);
            FutureTask<Node> start = startInBackground(config(
                    port,
                    "pools: [ { name: app, discovery: { consul: { service: app, server: 'http://127.0.0.1:%d' } } } ]"
                            .formatted(consul.getLocalPort())));
            try (Socket query = consul.accept()) {
                assertThat(statusLine(port)).isEqualTo("refused");
                query.getOutputStream()
                        .write("HTTP/1.1 200 OK\r\nX-Consul-Index: 1\r\nContent-Length: 2\r\n\r\n[]"
                                .getBytes(StandardCharsets.US_ASCII));
                start.get();
                assertThat(statusLine(port)).isEqualTo("HTTP/1.1 204");
            } finally {
                start.get().stop(Duration.ZERO);
            }
        }
    }

    @Test
    void refusesWhileKeysLoadAndAsksAgainOnceItServes() throws Exception {
        int port = ReservedPort.next();
        try (ServerSocket provider = new ServerSocket(0, 1, LOOPBACK)) {
            provider.setSoTimeout(10_000);
            FutureTask<Node> start =
                    startInBackground(TestNode.config(1, """
        listeners:
          - name: web
            bind: 127.0.0.1:%d
            protocol: http
            auth: { jwt: { issuer: id, audience: shop, keys: "http://127.0.0.1:%d/keys" } }
            routes: [ { respond: { status: 204 } } ]
        """.formatted(port, provider.getLocalPort())));
            try (Socket query = provider.accept()) {
                assertThat(Await.holdsWithin(Duration.ofMillis(200), start::isDone))
                        .isFalse();
                assertThat(statusLine(port)).isEqualTo("refused");
                query.getOutputStream()
                        .write("HTTP/1.1 503 X\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
                                .getBytes(StandardCharsets.US_ASCII));
                start.get();
                provider.accept().close();
                assertThat(statusLine(port)).isEqualTo("HTTP/1.1 401");
            } finally {
                start.get().stop(Duration.ZERO);
            }
        }
    }

    @Test
    @Tag("lab")
    void aClusteredNodeServesTheFirstClientThatItAccepts() throws Exception {
        int port = ReservedPort.next();
        FutureTask<Node> start = startInBackground(clustered(port));
        try {
            String first = "refused";
            for (boolean last = false; first.equals("refused") && !last; first = statusLine(port)) {
                last = start.isDone();
            }
            assertThat(first).isEqualTo("HTTP/1.1 204");
        } finally {
            start.get().stop(Duration.ZERO);
        }
    }

    @Test
    void reportsAnAddressInUseBeforeItWaitsForTheCluster() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 1, LOOPBACK)) {
            Config config = clustered(other.getLocalPort());

            assertThatThrownBy(() -> Node.start(config, waiting -> {
                        throw new AssertionError("the node waits");
                    }))
                    .hasMessageEndingWith("the port is in use by another program");
        }
    }
}
