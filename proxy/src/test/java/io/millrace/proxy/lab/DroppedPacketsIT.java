package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A firewall drops the packets of open backend connections. There is no health check. */
@ExtendWith(OwnNetwork.class)
@Tag("traffic")
class DroppedPacketsIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    private static void drop(String match) throws Exception {
        Shell.HOST.run(
                "nft 'add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c tcp "
                        + match + " drop'");
    }

    @Test
    void aWaitingRequestLeavesAnUnreachableHttp2Zone() throws Exception {
        try (Http2Backend a = Http2Backend.start(call -> call.ok("a"));
                Http2Backend b = Http2Backend.start(call -> call.ok("b"));
                TestNode node = TestNode.start(
                        1,
                        Setup.listener("web", "http", List.of())
                                + Setup.pool(
                                        List.of("upstream-protocol: h2"),
                                        Setup.zone("a", "primary", a.address()),
                                        Setup.zone("b", "backup", b.address())))) {
            assertThat(node.exchange(GET).text()).isEqualTo("a");
            drop("dport " + a.address().replaceAll(".*:", ""));
            assertThat(node.exchange(GET).text()).isEqualTo("b");
        }
    }

    @Test
    void oneForgottenKeepAliveConnectionClosesTheOthers() throws Exception {
        CountDownLatch both = new CountDownLatch(2);
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> {
                    both.countDown();
                    Await.passed(both);
                    return Answers.ok("served");
                }));
                TestNode node = TestNode.start(1, Setup.http(backend.address()));
                RawClient first = node.connect().send(GET)) {
            node.exchange(GET);
            first.response();
            for (BackendConnection each : backend.connections()) {
                drop("sport " + each.peer().getPort() + " tcp dport " + backend.port());
            }
            first.send(GET);
            Endpoint endpoint = node.node().inForce().pools().get(0).endpoints().get(0);
            Await.until("the loss is noticed", () -> endpoint.connectionGeneration() > 0);
            assertThat(node.exchange(GET).text()).isEqualTo("served");
            first.reset();
        }
    }
}
