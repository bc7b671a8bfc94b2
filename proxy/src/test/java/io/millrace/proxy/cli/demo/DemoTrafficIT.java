package io.millrace.proxy.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class DemoTrafficIT {
    private static final String RESPONSE = "HTTP/1.1 200 OK\r\nX-Served-By: zone-a\r\nContent-Length: 0\r\n\r\n";

    /** A client that waited for each timeout would need a minute. */
    @Test
    void keepsItsRateWhileNoResponseComes() throws Exception {
        List<Long> arrivals = new CopyOnWriteArrayList<>();
        CountDownLatch thirty = new CountDownLatch(30);
        long startNanos = System.nanoTime();
        BackendScript holding = BackendScript.http(request -> {
            arrivals.add(System.nanoTime());
            thirty.countDown();
            Await.passed(thirty);
            return RESPONSE;
        });
        try (RecordingBackend backend = RecordingBackend.start(holding);
                DemoTraffic traffic = new DemoTraffic()) {
            traffic.start(backend.port());
            Await.until(Duration.ofSeconds(20), () -> "30 requests", () -> arrivals.size() >= 30);
        }
        assertThat(Duration.ofNanos(arrivals.get(29) - startNanos)).isGreaterThan(Duration.ofMillis(500));
    }
}
