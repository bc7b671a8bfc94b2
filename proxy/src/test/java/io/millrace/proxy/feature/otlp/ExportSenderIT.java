package io.millrace.proxy.feature.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The retries and the shutdown of an exporter that sends through the node's client. */
@Timeout(60)
final class ExportSenderIT {
    private static OtlpHttpSpanExporter exporter(RecordingBackend collector) {
        URI url = URI.create("http://" + collector.address() + "/v1/traces");
        return OtlpHttpSpanExporter.builder()
                .setEndpoint(url.toString())
                .setComponentLoader(new ExportSender(new OutgoingHttp(), url, "spans"))
                .build();
    }

    @ParameterizedTest
    @CsvSource({"503, 0, true", "429, 60, false", "500, 0, false"})
    void retriesABusyCollectorIfTheDeadlineAllows(int status, int retryAfter, boolean retried) throws Exception {
        AtomicInteger calls = new AtomicInteger();
        BackendScript failsOnce = connection -> {
            while (connection.requestOrNull() != null) {
                connection.send("HTTP/1.1 %d X\r\nRetry-After: %d\r\nContent-Length: 0\r\n\r\n"
                        .formatted(calls.incrementAndGet() == 1 ? status : 200, retryAfter));
            }
        };
        try (RecordingBackend collector = RecordingBackend.start(failsOnce)) {
            assertThat(exporter(collector).export(List.of()).isSuccess()).isEqualTo(retried);
            assertThat(calls).hasValue(retried ? 2 : 1);
        }
    }

    @Test
    void logsAPartialSuccessOnceAndDoesNotRetry() throws Exception {
        AtomicInteger calls = new AtomicInteger();
        BackendScript rejects = BackendScript.http(request -> {
            calls.incrementAndGet();
            return "HTTP/1.1 200 OK\r\nContent-Length: 13\r\n\r\n\012\013\010\144\022\007too\nold";
        });
        try (RecordingBackend collector = RecordingBackend.start(rejects)) {
            CapturedLog log = CapturedLog.attached();
            int earlier = log.lines().size();
            OtlpHttpSpanExporter exporter = exporter(collector);
            assertThat(exporter.export(List.of()).isSuccess()).isTrue();
            assertThat(exporter.export(List.of()).isSuccess()).isTrue();
            assertThat(calls).hasValue(2);
            assertThat(log.lines().stream().skip(earlier).map(CapturedLog.Line::message))
                    .containsOnlyOnce("the collector 127.0.0.1 rejected 100 spans: too old");
        }
    }

    @Test
    void aShutdownCancelsTheCallUnderWay() throws Exception {
        CountDownLatch called = new CountDownLatch(1);
        try (RecordingBackend collector = RecordingBackend.start(connection -> {
            called.countDown();
            connection.ending();
        })) {
            OtlpHttpSpanExporter exporter = exporter(collector);
            FutureTask<CompletableResultCode> call = new FutureTask<>(() -> exporter.export(List.of()));
            new Thread(call).start();
            Await.passed(called);
            exporter.shutdown();
            assertThat(call.get().getFailureThrowable()).hasCauseInstanceOf(InterruptedException.class);
        }
    }
}
