package io.millrace.proxy.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class DemoTrafficIT {
    private static final String RESPONSE = "HTTP/1.1 200 OK\r\nX-Served-By: zone-a\r\nContent-Length: 0\r\n\r\n";

    /** The bound is a lower one, so a slow machine cannot fail it. */
    @Test
    void doesNotCatchUpAfterAPause() throws Exception {
        List<Long> arrivals = new CopyOnWriteArrayList<>();
        BackendScript slowAtFirst = BackendScript.http(request -> {
            arrivals.add(System.nanoTime());
            if (arrivals.size() == 1) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(700));
            }
            return RESPONSE;
        });
        try (RecordingBackend backend = RecordingBackend.start(slowAtFirst);
                DemoTraffic traffic = new DemoTraffic()) {
            traffic.start(backend.port());
            Await.until("30 requests", () -> arrivals.size() >= 30);
        }
        assertThat(Duration.ofNanos(arrivals.get(29) - arrivals.get(1))).isGreaterThan(Duration.ofMillis(250));
    }
}
