package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Meter;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What meters tell of traffic; {@link io.millrace.proxy.stats.metrics.MetricsDocIT} has their names. */
@ExtendWith(CleanState.class)
@Tag("lab")
class MetersIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @AutoClose
    private RecordingBackend backend;

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
    }

    private static Set<Meter.Id> ids(TestNode node) {
        return node.node().meters().getMeters().stream().map(Meter::getId).collect(Collectors.toSet());
    }

    @Test
    void whateverClientsSendMakesNoMeter() throws Exception {
        try (TestNode node = TestNode.start(Setup.http(backend.address()))) {
            Set<Meter.Id> before = ids(node);
            try (RawClient client = node.connect()) {
                for (int i = 0; i < 100; i++) {
                    client.exchange("M" + i + " /path" + i + "?q=" + i + " HTTP/1.1\r\nHost: host" + i + ".test\r\n"
                            + "User-Agent: agent" + i + "\r\nX-Forwarded-For: 10.0.0." + i + "\r\n\r\n");
                }
            }
            for (int i = 0; i < 10; i++) {
                node.exchange("GET / HTTP/" + i + "\r\nbad" + i + "\r\n\r\n");
            }
            assertThat(node.meter("millrace.route.requests", "status", "2xx")).isEqualTo(100);
            assertThat(ids(node)).isEqualTo(before);
        }
    }

    @Test
    void anEndpointTellsOfItsConnectionsWhileTheyAreOpen() throws Exception {
        try (TestNode node = TestNode.start(Setup.http(backend.address()));
                RawClient client = node.connect()) {
            assertThat(client.exchange(GET).status()).isEqualTo(200);
            assertThat(node.meter("millrace.endpoint.connections.open")).isEqualTo(1);
            assertThat(node.meter("millrace.endpoint.connections.idle")).isEqualTo(1);
            backend.connection(0).close();
            Await.until("it is closed", () -> node.meter("millrace.endpoint.connections.open") == 0);
            assertThat(node.meter("millrace.endpoint.connections.idle")).isZero();
        }
    }

    @Test
    void aPoolTellsWhyAndByWhoseDoingItsRequestsFailed() throws Exception {
        backend.script(BackendScript.once(""));
        try (TestNode node = TestNode.start(Setup.http(backend.address()))) {
            assertThat(node.exchange("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx")
                            .status())
                    .isEqualTo(502);
            assertThat(node.meter("millrace.pool.failures", "reason", "answer_cut", "side", "upstream"))
                    .isEqualTo(1);
            assertThat(node.meter("millrace.pool.failures", "pool", "app")).isEqualTo(1);
        }
    }

    @Test
    void eachPhaseHasItsPercentiles() throws Exception {
        try (TestNode node = TestNode.start(Setup.http(backend.address()))) {
            assertThat(node.exchange(GET).status()).isEqualTo(200);
            double connect = node.meter("millrace.endpoint.connect.percentile.seconds", "percentile", "99");
            double answer = node.meter("millrace.endpoint.answer.percentile.seconds", "percentile", "99");
            double exchange = node.meter("millrace.endpoint.exchange.percentile.seconds", "percentile", "99");
            double request = node.meter("millrace.route.request.percentile.seconds", "percentile", "99");
            assertThat(connect).isPositive();
            assertThat(answer).isPositive().isLessThanOrEqualTo(exchange);
            assertThat(request).isPositive();
        }
    }

    @Test
    void theMemoryOfAccessLogsIsTold(@TempDir Path folder) throws Exception {
        String log = "access-log: { to: " + folder.resolve("access.log") + ", queue: 8MiB }";
        try (TestNode node = TestNode.start(1, Setup.http(List.of(log), List.of(), backend.address()))) {
            assertThat(node.meter("jvm.buffer.memory.used.bytes")).isGreaterThanOrEqualTo(8 << 20);
        }
    }
}
