package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tunnel.Http1TunnelBackend;
import io.millrace.proxy.testing.tunnel.Http2TunnelClient;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A listener's access list and the clients behind a trusted proxy, which is the test itself at 127.0.0.1. */
@ExtendWith(CleanState.class)
class DeniedBehindProxyIT {
    private static final String DENY = "deny: 203.0.113.0/24";
    private static final String NOBODY = "deny: 192.0.2.1";

    @AutoClose
    private final RecordingBackend backend = RecordingBackend.start(BackendScript.ok("ok"));

    @AutoClose
    private TestNode node;

    DeniedBehindProxyIT() throws IOException {}

    private String file(String access) {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    timeouts: { tunnel-drain: 0s }
                    forwarded: { trusted-proxies: 127.0.0.1 }
                    access: { %s }
                    routes:
                      - { match: { path: /app }, pool: app }
                      - { match: { path: /own }, pool: app, access: { allow: 203.0.113.9 } }
                      - { match: { path: /cors }, pool: app, cors: { origins: [ "https://a.test" ] } }
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(access, backend.address());
    }

    private static String request(String start, String client, String more) {
        return start + " HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: " + client + "\r\n" + more + "\r\n";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            deny: 203.0.113.0/24                                        | 203.0.113.9            | 403
            deny: 203.0.113.0/24                                        | 198.51.100.1           | 200
            deny: 203.0.113.0/24                                        | 192.0.2.1, 203.0.113.9 | 403
            deny: 203.0.113.0/24                                        | 203.0.113.9, 192.0.2.1 | 200
            deny: "2001:db8::/32"                                       | 2001:db8::9            | 403
            allow: 127.0.0.1                                            | 203.0.113.9            | 200
            allow: 127.0.0.1, deny: 203.0.113.0/24                      | 203.0.113.9            | 403
            allow: 127.0.0.1, deny: 203.0.113.0/24                      | 198.51.100.1           | 200
            allow: [ 127.0.0.1, 203.0.113.9 ], deny: 203.0.113.0/24     | 203.0.113.9            | 200
            allow: 127.0.0.1, deny: 127.0.0.0/8                         | 127.9.9.9              | 200
            allow: 127.0.0.1, deny: [ 127.0.0.0/8, 127.9.0.0/16 ]       | 127.9.9.9              | 403
            allow: 127.0.0.1, deny: [ 0.0.0.0/0, "::/0" ]               | 203.0.113.9            | 200
            allow: 127.0.0.1, deny: [ 0.0.0.0/0, "::/0" ]               | 2001:db8::9            | 200
            """)
    void aDenyEntryThatDoesNotCoverTheProxyAppliesToTheRealClient(String access, String client, int status)
            throws Exception {
        node = TestNode.start(file(access));
        try (RawClient proxy = node.connect()) {
            WireResponse response = proxy.exchange(request("GET /app", client, ""));

            assertThat(response.status()).isEqualTo(status);
            assertThat(proxy.exchange(request("GET /app", "192.0.2.7", "")).text())
                    .isEqualTo("ok");
        }
    }

    @Test
    void aReloadAppliesItToEveryRouteAndCanLiftIt() throws Exception {
        node = TestNode.start(file(NOBODY));
        String preflight = "Origin: https://a.test\r\nAccess-Control-Request-Method: GET\r\n";
        try (RawClient proxy = node.connect()) {
            assertThat(proxy.exchange(request("GET /app", "203.0.113.9", "")).status())
                    .isEqualTo(200);

            node.reload(file(DENY));

            for (String start : new String[] {"GET /app", "GET /own", "GET /no-route", "OPTIONS /cors"}) {
                assertThat(proxy.exchange(request(start, "203.0.113.9", preflight))
                                .status())
                        .as(start)
                        .isEqualTo(403);
            }
            node.reload(file(NOBODY));
            assertThat(proxy.exchange(request("GET /app", "203.0.113.9", "")).status())
                    .isEqualTo(200);
        }
    }

    @Test
    void theHeaderOfAnUntrustedClientDoesNotCount() throws Exception {
        node = TestNode.start(file(DENY).replace("trusted-proxies: 127.0.0.1", "trusted-proxies: 127.0.0.2"));

        assertThat(node.exchange(request("GET /app", "203.0.113.9", "")).status())
                .isEqualTo(200);
    }

    @Test
    void onlyTheTunnelOfANewlyDeniedClientEnds() throws Exception {
        backend.script(connection -> {
            connection.requestOrNull();
            connection.send("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: chat\r\n\r\n");
            BackendScript.echo().serve(connection);
        });
        String upgrade = "Connection: Upgrade\r\nUpgrade: chat\r\n";
        node = TestNode.start(file("allow: 127.0.0.1"));
        try (RawClient denied = node.connect();
                RawClient other = node.connect()) {
            assertThat(denied.exchange(request("GET /app", "203.0.113.9", upgrade))
                            .status())
                    .isEqualTo(101);
            assertThat(other.exchange(request("GET /app", "192.0.2.7", upgrade)).status())
                    .isEqualTo(101);

            node.reload(file(DENY));

            assertThat(denied.ending()).isEqualTo(Ending.FIN);
            assertThat(other.send("x").readExactly(1)).containsExactly('x');
        }
    }

    @Test
    void anHttp2ProxyLosesTheTunnelAndKeepsItsConnection() throws Exception {
        try (var echo = new Http1TunnelBackend(null)) {
            String text = file("allow: 127.0.0.1").replace(backend.address(), echo.address());
            node = TestNode.start(text.replace("/app", "/chat"));
            try (Http2Client proxy = Http2Client.connect(node.web())) {
                openTunnel(proxy, 1, "203.0.113.9");
                openTunnel(proxy, 3, "192.0.2.7");

                node.reload(text.replace("/app", "/chat").replace("allow: 127.0.0.1", DENY));

                assertThat(proxy.answer(1).body()).isEmpty();
                assertThat(proxy.data(3, false, "x").next(Http2Client.DATA).payload())
                        .containsExactly('x');
                openTunnel(proxy, 5, "192.0.2.7");
            }
        }
    }

    private static void openTunnel(Http2Client proxy, int stream, String client) throws IOException {
        String[] headers = Stream.concat(Stream.of(Http2TunnelClient.opening()), Stream.of("x-forwarded-for", client))
                .toArray(String[]::new);
        assertThat(proxy.fields(proxy.headers(stream, false, headers).next(Http2Client.HEADERS)))
                .containsEntry(":status", "200");
    }
}
