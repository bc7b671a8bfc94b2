package io.millrace.proxy.traffic.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ConnectionLimitIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String GROUP = "connection-limit: { max: 1, group: g }";

    private static String listener(String name, String keys) {
        return "- { name: " + name + ", bind: '127.0.0.1:0', protocol: http, respond: { status: 200 }, " + keys
                + " }\n";
    }

    private static void awaitLimited(TestNode node, String listener) {
        Await.until(
                "a refusal",
                () -> node.meter(
                                "millrace.listener.entrance.failures",
                                "listener",
                                listener,
                                "reason",
                                "connection_limited")
                        == 1);
    }

    @Test
    void aGroupCountsAnHttp2ConnectionThroughAReloadUntilItEnds() throws Exception {
        String first = "listeners:\n" + listener("web", GROUP + ", http2: { enabled: on }");
        try (TestNode node = TestNode.start(first)) {
            try (Http2Client client = Http2Client.connect(node.web())) {
                assertThat(client.get(1, "/").answer(1).status()).isEqualTo("200");
                node.reload(first + listener("other", GROUP) + listener("g", "connection-limit: { max: 1 }"));
                assertThat(RawClient.endingOf(node.address("other"))).isNotNull();
                awaitLimited(node, "other");
                try (RawClient alone = RawClient.connect(node.address("g"))) {
                    assertThat(alone.exchange(GET).status()).isEqualTo(200);
                }
            }
            Await.until("closed", () -> node.node().admission().open() == 0);
            assertThat(node.exchange(GET).status()).isEqualTo(200);
        }
    }

    @Test
    void theNetworkInAProxyHeaderCounts() throws Exception {
        String header = "PROXY TCP6 2001:db8:%s ::1 1 80\r\n";
        try (TestNode node = TestNode.start("listeners:\n"
                        + listener("web", "connection-limit: { rate: 1/h }, proxy-protocol: { from: [ 127.0.0.1 ] }"));
                RawClient third = node.connect()) {
            assertThat(node.exchange(header.formatted("1::1") + GET).status()).isEqualTo(200);
            assertThat(node.exchange(header.formatted("2::1") + GET).status()).isEqualTo(200);
            assertThat(third.send(header.formatted("1::2")).ending()).isNotNull();
            awaitLimited(node, "web");
        }
    }

    @Tag("traffic")
    @Test
    void aRemovedListenerDrainsItsCountedConnections() throws Exception {
        String other = "listeners:\n" + listener("other", GROUP);
        try (TestNode node = TestNode.start(other + listener("web", GROUP));
                RawClient client = node.connect()) {
            assertThat(client.exchange(GET).status()).isEqualTo(200);
            node.reload(other);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
    }

    @Test
    void aSectionWithoutALimitIsRefused() {
        assertThat(ConfigReader.read("a.yaml", "listeners:\n" + listener("web", "connection-limit: { group: g }"))
                        .toString())
                .contains("max, rate or both");
    }
}
