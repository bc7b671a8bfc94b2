package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** More clients than anybody has, and what they may cost. */
@ExtendWith(CleanState.class)
@Tag("lab")
class FloodIT {

    private static final String STATUS = "GET /status HTTP/1.1\r\nHost: localhost\r\n\r\n";

    private static final Duration FLOOD = Duration.ofSeconds(4);

    @TempDir
    private Path folder;

    @AutoClose
    private AdminNode node;

    @BeforeEach
    void start() throws Exception {
        node = AdminNode.start(folder, """
                admin: { bind: 127.0.0.1:0 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
                pools: [ { name: app, zones: [ { name: a, endpoints: [ 127.0.0.1:9 ] } ] } ]
                """);
    }

    /** Prints the CPU time that the flood takes. {@link WorkTest} checks the pause that limits it. */
    @Test
    @Tag("soak")
    void aFloodOfRequestsAndConnectionsIsServed() throws Exception {
        long beganNanos = System.nanoTime();
        AtomicBoolean over = new AtomicBoolean();
        try (Background clients = new Background()) {
            List<Future<Void>> flood = new ArrayList<>();
            for (int client = 0; client < 8; client++) {
                boolean anew = client % 2 == 0;
                flood.add(clients.start(() -> flood(anew, over)));
            }
            Pace.pause(FLOOD);
            long workNanos = cpuNanos("millrace-admin-work");
            long allNanos = cpuNanos("millrace-admin");
            long lastedNanos = System.nanoTime() - beganNanos;
            over.set(true);
            for (Future<Void> client : flood) {
                Background.result(client);
            }
            System.out.printf(
                    "admin API flood of %d ms: %d ms of CPU time for responses, %d ms on all admin threads%n",
                    lastedNanos / 1_000_000, workNanos / 1_000_000, allNanos / 1_000_000);
        }
        assertThat(node.get("/health").status()).isEqualTo(200);
    }

    private Void flood(boolean anew, AtomicBoolean over) throws IOException {
        RawClient client = node.connect();
        try {
            while (!over.get()) {
                assertThat(client.exchange(STATUS).status()).isEqualTo(200);
                if (anew) {
                    client.close();
                    client = node.connect();
                }
            }
        } finally {
            client.close();
        }
        return null;
    }

    private static long cpuNanos(String threadsNamed) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long nanos = 0;
        for (ThreadInfo thread : threads.getThreadInfo(threads.getAllThreadIds())) {
            if (thread != null && thread.getThreadName().startsWith(threadsNamed)) {
                nanos += threads.getThreadCpuTime(thread.getThreadId());
            }
        }
        return nanos;
    }

    @Test
    void idleClientsKeepNobodyOut() throws Exception {
        List<RawClient> idle = new ArrayList<>();
        try {
            RawClient served = node.connect();
            idle.add(served);
            for (int i = 1; i < AdminServer.MOST_CONNECTIONS; i++) {
                idle.add(node.connect());
            }
            assertThat(served.exchange(STATUS).status()).isEqualTo(200);
            assertThat(node.get("/ready").status()).isEqualTo(200);
            assertThat(idle.get(1).reader().stream().read()).isEqualTo(-1);
            assertThat(served.exchange(STATUS).status()).isEqualTo(200);
        } finally {
            for (RawClient each : idle) {
                each.close();
            }
        }
    }

    @Test
    void aHundredMayWaitForEventsAndOthersStillAsk() throws Exception {
        List<EventReader> readers = new ArrayList<>();
        try {
            for (int i = 0; i < EventClients.MOST; i++) {
                readers.add(EventReader.open(node, "/events", ""));
            }
            assertThatThrownBy(() -> EventReader.open(node, "/events", "")).hasMessage("status 503");
            assertThat(node.get("/status").status()).isEqualTo(200);
        } finally {
            for (EventReader reader : readers) {
                reader.close();
            }
        }
        Await.until("room for another one", () -> {
            try {
                EventReader.open(node, "/events", "").close();
                return true;
            } catch (IOException full) {
                return false;
            }
        });
    }
}
