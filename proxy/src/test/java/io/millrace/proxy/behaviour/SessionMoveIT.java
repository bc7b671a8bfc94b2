package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A sticky session moves only when another endpoint has accepted its client. */
@ExtendWith(CleanState.class)
class SessionMoveIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    private static String config(String protocol, String on, String own, String ownState, String other, String state) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", pool: app, protocol: %s } ]
                pools:
                  - name: app
                    affinity: { table: { on: %s } }
                    connect-retry: off
                    idle-connections: { max: 0 }
                    endpoints: [ { address: "%s", state: %s }, { address: "%s", state: %s } ]
                """.formatted(protocol, on, own, ownState, other, state);
    }

    private static String config(String protocol, RecordingBackend own, RecordingBackend other, String otherState) {
        return config(protocol, "source", own.address(), "ready", other.address(), otherState);
    }

    /** Sends all new flows to {@code to}, and takes {@code not} away from its clients. */
    private static String udpConfig(String keys, String on, UdpBackend to, UdpBackend not) {
        return config("udp, udp: { " + keys + " }", on, to.endpoint(), "ready", not.endpoint(), "maintenance")
                .replaceAll(" *(connect-retry|idle-connections): .*\n", "");
    }

    /** How often a client was bound, for the first time or again. */
    private static double bindings(TestNode node) {
        return node.meter("millrace.pool.affinity.given");
    }

    private static TestNode startBoundTo(String protocol, RecordingBackend own, RecordingBackend other)
            throws Exception {
        TestNode node = TestNode.start(1, config(protocol, own, other, "draining"));
        assertThat(node.exchange(GET).text()).isEqualTo("own");
        node.reload(config(protocol, own, other, "ready"));
        return node;
    }

    private static RecordingBackend backend(String name) throws IOException {
        return RecordingBackend.start(BackendScript.ok(name));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    @ExpectedLog({"ENDPOINT_EJECTED", "PANIC_ENTERED", "ZONE_MARKED"})
    void aClientThatNoEndpointAcceptsKeepsItsSession(String protocol) throws Exception {
        try (RecordingBackend own = backend("own");
                RecordingBackend other = backend("other");
                TestNode node = startBoundTo(protocol, own, other)) {
            own.refuse();
            other.refuse();
            if (protocol.equals("http")) {
                assertThat(node.exchange(GET).status()).isEqualTo(503);
            } else {
                assertThat(RawClient.endingOf(node.web())).isEqualTo(Ending.RESET);
            }
            assertThat(bindings(node)).isEqualTo(1);
        }
    }

    @Test
    @ExpectedLog("ENDPOINT_EJECTED")
    void aGatewayErrorOfAnotherEndpointMovesNoSessionAndItsFirstGoodResponseDoes() throws Exception {
        try (RecordingBackend own = backend("own");
                RecordingBackend other = RecordingBackend.start(BackendScript.http(
                        request -> "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"));
                TestNode node = startBoundTo("http", own, other)) {
            node.reload(config("http", "source", own.address(), "maintenance", other.address(), "ready"));
            assertThat(node.exchange(GET).status()).isEqualTo(503);
            assertThat(bindings(node)).isEqualTo(1);

            other.script(BackendScript.ok("other"));
            assertThat(node.exchange(GET).text()).isEqualTo("other");
            node.reload(config("http", own, other, "draining"));
            assertThat(node.exchange(GET).text()).isEqualTo("other");
            assertThat(bindings(node)).isEqualTo(2);
        }
    }

    @Test
    void aGatewayErrorThatRepeatsTheCookieMovesNoSession() throws Exception {
        String get = "GET / HTTP/1.1\r\nHost: a\r\nCookie: S=abc\r\n\r\n";
        String on = "{ cookie: S }";
        try (RecordingBackend own = backend("own");
                RecordingBackend other = RecordingBackend.start(BackendScript.http(request ->
                        "HTTP/1.1 503 Service Unavailable\r\nSet-Cookie: S=abc\r\nContent-Length: 0\r\n\r\n"));
                TestNode node =
                        TestNode.start(1, config("http", on, own.address(), "ready", other.address(), "draining"))) {
            assertThat(node.exchange(get).text()).isEqualTo("own");
            node.reload(config("http", on, own.address(), "maintenance", other.address(), "ready"));
            assertThat(node.exchange(get).status()).isEqualTo(503);

            node.reload(config("http", on, own.address(), "ready", other.address(), "ready"));
            assertThat(node.exchange(get).text()).isEqualTo("own");
            assertThat(bindings(node)).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"source", "flow"})
    void aOneWayUdpClientMovesAlthoughTheListenerHasSeenAResponse(String on) throws Exception {
        try (UdpBackend own = UdpBackend.start("own");
                UdpBackend other = UdpBackend.start("other");
                TestNode node = TestNode.start(1, udpConfig("", on, own, other));
                UdpClient client = UdpClient.of(node.web())) {
            assertThat(client.ask("a")).isEqualTo("own:a");
            other.answers(0);
            node.reload(udpConfig("", on, other, own));
            client.send("b");
            Await.until("the session has moved", () -> other.received() == 1 && bindings(node) == 2);
        }
    }

    @Test
    void aUdpSessionThatExpectsResponsesMovesWithTheFirstOneOfAnotherEndpoint() throws Exception {
        try (UdpBackend own = UdpBackend.start("own");
                UdpBackend other = UdpBackend.start("other");
                TestNode node = TestNode.start(1, udpConfig("responses: 1", "source", own, other));
                UdpClient client = UdpClient.of(node.web())) {
            assertThat(client.ask("a")).isEqualTo("own:a");
            other.answers(0);
            node.reload(udpConfig("responses: 1", "source", other, own));
            client.send("b");
            client.send("b");
            Await.until("the datagrams have arrived", () -> other.received() == 2);
            assertThat(bindings(node)).isEqualTo(1);

            other.answers(1);
            assertThat(client.ask("b")).isEqualTo("other:b");
            assertThat(bindings(node)).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @CsvSource({"source, responses: none", "source, ''", "flow, ''"})
    void aUdpSessionWithoutResponsesMovesWhenAnotherEndpointDoesNotRefuseIt(String on, String keys) throws Exception {
        try (UdpBackend own = UdpBackend.start("own");
                UdpBackend other = UdpBackend.start("other");
                TestNode node = TestNode.start(1, udpConfig(keys, on, own, other));
                UdpClient client = UdpClient.of(node.web())) {
            own.answers(0);
            other.answers(0);
            client.send("a");
            Await.until("the client is bound", () -> own.received() == 1 && bindings(node) == 1);
            node.reload(udpConfig(keys, on, other, own));
            client.send("b");
            Await.until("the session has moved", () -> other.received() == 1 && bindings(node) == 2);
        }
    }
}
