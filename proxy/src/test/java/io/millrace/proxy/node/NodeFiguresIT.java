package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.stats.metrics.Figures;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What the admin API and the console are told of traffic. */
@ExtendWith(CleanState.class)
class NodeFiguresIT {

    @Test
    void listenerPoolAndEndpointTellWhatHasJustEnded() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                TestNode node = TestNode.start(Setup.http(backend.address()));
                RawClient client = node.connect()) {
            for (int i = 0; i < 10; i++) {
                client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
            }
            client.exchange("GET / HTTP/1.1\r\n\r\n");

            NodeFigures figures = node.node().figures();
            Figures pool = figures.pool("app");
            assertThat(pool.ended()).isEqualTo(10);
            assertThat(pool.endedPerSecond()).isPositive();
            assertThat(pool.answer().p50Nanos())
                    .isPositive()
                    .isLessThanOrEqualTo(pool.answer().p99Nanos());
            assertThat(pool.total().p999Nanos())
                    .isGreaterThanOrEqualTo(pool.answer().p999Nanos());
            assertThat(figures.listener("web").ended()).isEqualTo(11);
            assertThat(figures.listener("other").ended()).isZero();
        }
    }
}
