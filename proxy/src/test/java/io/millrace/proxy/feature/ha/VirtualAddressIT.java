package io.millrace.proxy.feature.ha;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import java.time.Duration;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node with virtual addresses: it binds them before it holds them, and ends keep-alive before it gives them up. */
@Tag("lab")
class VirtualAddressIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @AutoClose
    private final Background background = new Background();

    private static String binding(String protocol, String host) {
        return """
                ha: { addresses: [ 192.0.2.10/24, "2001:db8::10" ] }
                listeners: [ { name: web, bind: "%s:0", protocol: %s, pool: web } ]
                pools: [ { name: web, endpoints: [ 127.0.0.1:9 ] } ]
                """.formatted(host, protocol);
    }

    @ParameterizedTest
    @CsvSource({"http, 192.0.2.10", "udp, 192.0.2.10", "tcp, [2001:db8::10]"})
    void bindsAVirtualAddressButNoOtherForeignOne(String protocol, String host) throws Exception {
        assumeFalse(TestTransport.name().equals("nio"), "NIO needs the sysctl ip_nonlocal_bind");
        try (TestNode node = TestNode.start(binding(protocol, host))) {
            assertThat(node.web().getPort()).isPositive();
            assertThatThrownBy(() -> node.reload(binding(protocol, "192.0.2.11")))
                    .hasMessageContainingAll("cannot bind 192.0.2.11", "ha.addresses");
        }
    }

    @Test
    void staysReadyUntilItsConnectionsHaveEnded() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("ok"));
                TestNode node = TestNode.start(1, """
                        admin: {}
                        ha:
                          addresses: [ 192.0.2.10 ]
                          bgp: { local-as: 1, neighbors: [ { address: 192.0.2.1, as: 2 } ] }
                        listeners:
                          - { name: web, bind: 127.0.0.1:0, protocol: http, pool: web, http2: { enabled: on } }
                          - { name: raw, bind: 127.0.0.1:0, protocol: tcp, pool: web }
                        pools: [ { name: web, endpoints: [ 127.0.0.1:%d ] } ]
                        """.formatted(backend.port()))) {
            Future<Duration> handover;
            try (RawClient relayed = RawClient.connect(node.address("raw"));
                    RawClient idle = node.connect()) {
                assertThat(relayed.exchange(GET).text()).isEqualTo("ok");
                assertThat(idle.exchange(GET).text()).isEqualTo("ok");

                handover = background.start(node.node().handover()::run);

                assertThat(idle.ending()).isEqualTo(Ending.FIN);
                assertServesOnce(node);
                assertThat(relayed.exchange(GET).text()).isEqualTo("ok");
                assertThat(node.node().stage()).isEqualTo(Node.Stage.SERVING);
            }
            Await.until("not ready", () -> node.node().stage() == Node.Stage.STOPPING);
            assertServesOnce(node);
            assertThat(Background.result(handover)).isPositive();
        }
    }

    private static void assertServesOnce(TestNode node) throws Exception {
        assertThat(node.exchange(GET).closes()).isTrue();
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/").next(Http2Client.GOAWAY);
            assertThat(client.answer(1).body()).isEqualTo("ok");
        }
    }
}
