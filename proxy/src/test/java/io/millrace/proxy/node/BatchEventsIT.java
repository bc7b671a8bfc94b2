package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.loop.Worker;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(CleanState.class)
class BatchEventsIT {
    private static final String SITE = """
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: web } ]
            pools: [ { name: web, endpoints: [ "127.0.0.1:1" ] } ]
            """;

    @Test
    void batchingIsOnByDefaultAndAReloadTurnsItOff() throws Exception {
        String off = "node: { name: test, workers: 2, transport: %s, batch-events: false }\n%s"
                .formatted(TestTransport.name(), SITE);
        try (TestNode running = TestNode.start(2, SITE)) {
            Node node = running.node();
            assertThat(node.workers().all()).extracting(Worker::batchesEvents).containsExactly(true, true);

            node.reload(((ConfigReader.Valid) ConfigReader.read("test.yaml", off)).config());
            assertThat(node.workers().all()).extracting(Worker::batchesEvents).containsExactly(false, false);
        }
    }
}
