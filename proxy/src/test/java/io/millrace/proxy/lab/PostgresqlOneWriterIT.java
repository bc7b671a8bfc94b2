package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.SwitchableCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Two real servers that both accept writes, so that only Millrace keeps the clients on one of them. */
@Tag("ha")
@ExtendWith(CleanState.class)
@ExpectedLog("^[A-Z_]+ seq=")
class PostgresqlOneWriterIT {
    private static final int WRITERS = 8;
    private static final Duration BOUND = Duration.ofSeconds(30);
    private static final String SETUP = """
            node: { workers: 4 }
            admin: { bind: 127.0.0.1:0 }
            listeners: [ { name: db, bind: 127.0.0.1:0, protocol: tcp, pool: db } ]
            pools:
              - name: db
                health-check: { type: http, interval: 100ms, longest-interval: 100ms, timeout: 20s, rise: 1, fall: 1 }
                failover: { overprovisioning: off, hold-down: 0s }
                %s
                zones:
                  - { name: main, endpoints: [ { address: 127.0.0.1:%d, check-port: %d } ] }
                  - { name: standby, role: backup, endpoints: [ { address: 127.0.0.1:%d, check-port: %d } ] }
            """;

    /** A committed insert, with the port of the server that took it. */
    private record Write(int writer, int port, long sentNanos, long doneNanos) {}

    private interface Action {
        void run() throws IOException;
    }

    private final Queue<Write> writes = new ConcurrentLinkedQueue<>();
    private final List<String> splits = new ArrayList<>();
    private volatile boolean writing;

    @Test
    void noTwoClientsWriteToDifferentServers(@TempDir Path directory) throws Exception {
        try (Postgresql main = Postgresql.primary(directory)) {
            main.query("create table t (n int)");
            try (Postgresql standby = Postgresql.replicaOf(main, directory)) {
                standby.promote();

                assertThat(splitsWith("close-on: [ down, maintenance, failback ]", main, standby, directory))
                        .isEmpty();
                assertThat(splitsWith("close-on-down: true", main, standby, directory))
                        .contains("drain", "failback", "end of maintenance");
            }
        }
    }

    /** The steps after which a client still wrote to the server that another had left. */
    private List<String> splitsWith(String key, Postgresql main, Postgresql standby, Path directory) throws Exception {
        String endpoint = "/pools/db/endpoints/127.0.0.1:" + main.port();
        writes.clear();
        splits.clear();
        writing = true;
        try (SwitchableCheck mainCheck = new SwitchableCheck();
                SwitchableCheck standbyCheck = new SwitchableCheck();
                AdminNode node = AdminNode.start(
                        Files.createTempDirectory(directory, "node"),
                        SETUP.formatted(key, main.port(), mainCheck.port(), standby.port(), standbyCheck.port()));
                Background background = new Background()) {
            int port = node.node().addresses("db").getFirst().getPort();
            List<Future<Void>> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                int writer = i;
                writers.add(background.start(() -> keepWriting(writer, port)));
            }
            try {
                step("start", main, () -> {});
                step("drain", standby, () -> node.change(endpoint, "{\"state\": \"draining\"}"));
                step("end of drain", main, () -> node.change(endpoint + "/restore", "{}"));
                step("failure", standby, () -> mainCheck.passes(false));
                step("failback", main, () -> mainCheck.passes(true));
                step("maintenance", standby, () -> node.change(endpoint, "{\"state\": \"maintenance\"}"));
                step("end of maintenance", main, () -> node.change(endpoint + "/restore", "{}"));
                step("crash", standby, main::crash);
                step("restart", main, main::start);
            } finally {
                writing = false;
            }
            for (Future<Void> writer : writers) {
                Background.result(writer);
            }
            return List.copyOf(splits);
        }
    }

    /** Runs until every client has written since the first write of a new connection on {@code next}. */
    private void step(String name, Postgresql next, Action action) throws IOException {
        long beganNanos = System.nanoTime();
        action.run();
        Await.until(
                BOUND,
                () -> "a write after the " + name,
                () -> arrivals(next, beganNanos).findAny().isPresent());
        long movedNanos = arrivals(next, beganNanos).min().orElseThrow();
        Await.until(
                BOUND,
                () -> "all clients to write after the " + name,
                () -> since(movedNanos).stream().map(Write::writer).distinct().count() == WRITERS);
        if (since(movedNanos).stream().anyMatch(write -> write.port() != next.port())) {
            splits.add(name);
        }
    }

    private LongStream arrivals(Postgresql server, long sinceNanos) {
        return since(sinceNanos).stream()
                .filter(write -> reconnects(write.writer()) && write.port() == server.port())
                .mapToLong(Write::doneNanos);
    }

    private List<Write> since(long nanos) {
        return writes.stream().filter(write -> write.sentNanos() - nanos > 0).toList();
    }

    /** The others keep their connection for as long as it works, as a connection pool does. */
    private static boolean reconnects(int writer) {
        return writer < 2;
    }

    private Void keepWriting(int writer, int port) {
        while (writing) {
            try (PostgresqlSession session = new PostgresqlSession(port, "writer")) {
                do {
                    long sentNanos = System.nanoTime();
                    String server = session.query("insert into t values (1) returning inet_server_port()");
                    writes.add(new Write(writer, Integer.parseInt(server), sentNanos, System.nanoTime()));
                    Pace.pause(Duration.ofMillis(5));
                } while (writing && !reconnects(writer));
            } catch (IOException closed) {
                Pace.pause(Duration.ofMillis(5));
            }
        }
        return null;
    }
}
