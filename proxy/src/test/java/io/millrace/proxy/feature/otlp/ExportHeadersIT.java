package io.millrace.proxy.feature.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.SecretHeaders;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.MockReceiver;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A collector that wants credentials. */
@ExtendWith(CleanState.class)
class ExportHeadersIT {

    @Test
    @ExpectedLog("does not take spans: status 401")
    void headersAreSentAndOnlyRealCallsAreCounted(@TempDir Path directory) throws Exception {
        Path headers = Files.writeString(directory.resolve("headers"), "Authorization: Bearer s3cret\n");
        try (MockReceiver collector = new MockReceiver();
                RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                TestNode node = TestNode.start(Setup.http(backend.address())
                        + """
                        metrics: { otlp: { url: "%2$s", headers-file: "%1$s", interval: 1s } }
                        tracing: { sample: 100%%, otlp: { url: "%3$s", headers-file: "%1$s", interval: 100ms } }
                        """.formatted(
                                        headers,
                                        collector.respond("/metrics", 200, ""),
                                        collector.respond("/traces", 401, "bad token s3cret")))) {
            for (int calls = 1; calls <= 2; calls++) {
                int expected = calls;
                node.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
                Await.until("the failure", () -> node.meter("millrace.otlp.calls", "result", "failed") == expected);
            }
            Await.until("metrics", () -> !collector.requests("/metrics").isEmpty());
            assertThat(node.meter("millrace.otlp.calls", "result", "ok"))
                    .isLessThanOrEqualTo(collector.requests("/metrics").size());
            assertThat(collector.requests("/metrics").get(0).headers().get("Authorization"))
                    .containsExactly("Bearer s3cret");
            assertThat(collector.requests("/traces").get(0).headers().get("Authorization"))
                    .containsExactly("Bearer s3cret");
            assertThat(CapturedLog.attached().lines())
                    .map(CapturedLog.Line::message)
                    .containsOnlyOnce("the collector 127.0.0.1 does not take spans: status 401")
                    .noneMatch(line -> line.contains("s3cret"));
        }
    }

    @Test
    @ExpectedLog("OTEL_EXPORTER_OTLP_HEADERS is ignored")
    void theFileOverridesTheVariableOfTheSignalWhichOverridesTheGeneralOne() {
        Map<String, String> environment =
                Map.of("OTEL_EXPORTER_OTLP_HEADERS", "key=all%20signals", "OTEL_EXPORTER_OTLP_TRACES_HEADERS", "t=1");
        OtlpConfig withoutFile = collector(SecretHeaders.NONE);
        assertThat(ExportHeaders.of(withoutFile, "METRICS", environment)).isEqualTo(Map.of("key", "all signals"));
        assertThat(ExportHeaders.of(withoutFile, "TRACES", environment)).isEqualTo(Map.of("t", "1"));
        assertThat(ExportHeaders.of(collector(SecretHeaders.ofList("f=1")), "TRACES", environment))
                .isEqualTo(Map.of("f", "1"));
        assertThat(ExportHeaders.of(withoutFile, "TRACES", Map.of("OTEL_EXPORTER_OTLP_HEADERS", "token")))
                .isEmpty();
    }

    private static OtlpConfig collector(SecretHeaders headers) {
        return new OtlpConfig(URI.create("http://127.0.0.1/"), Duration.ofSeconds(1), headers);
    }
}
