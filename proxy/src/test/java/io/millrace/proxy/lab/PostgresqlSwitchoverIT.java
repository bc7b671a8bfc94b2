package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A real primary and replica behind a {@code tcp} listener with a leader check, through a planned switchover. */
@Tag("ha")
@ExtendWith(CleanState.class)
@ExpectedLog("^[A-Z_]+ seq=")
class PostgresqlSwitchoverIT {
    private static final String CLIENT = "balanced";
    private static final String SETUP = """
            listeners:
              - { name: db, bind: 127.0.0.1:0, protocol: tcp, pool: db }
            pools:
              - name: db
                health-check: { type: http, port: %d, path: /primary, interval: 500ms, longest-interval: 500ms, timeout: 20s }
                close-on-down: true
                endpoints: [ 127.0.0.1:%d, { address: 127.0.0.1:%d, check-port: %d } ]
            """;

    /** A successful insert on a new connection: when it began, and the port of the server that took it. */
    private record Insert(long beganNanos, int port) {}

    private final Queue<Insert> inserts = new ConcurrentLinkedQueue<>();
    private volatile boolean writing = true;

    @Test
    void connectionsFollowTheLeader(@TempDir Path directory) throws Exception {
        try (Postgresql first = Postgresql.primary(directory);
                Postgresql second = Postgresql.replicaOf(first, directory);
                SwitchableCheck firstCheck = leaderCheck(first);
                SwitchableCheck secondCheck = leaderCheck(second);
                TestNode node = TestNode.start(
                        SETUP.formatted(firstCheck.port(), first.port(), second.port(), secondCheck.port()));
                Background background = new Background()) {
            int port = node.address("db").getPort();
            assertThat(psql(first, port, "create table t (n int); select inet_server_port()"))
                    .contains("" + first.port());
            Future<Void> writer = background.start(() -> keepInserting(port));
            try {
                awaitInserts(first);
                long downNanos = demoteWhileRunning(node, first, firstCheck);
                assertThat(second.sessionsOf(CLIENT))
                        .as("sessions on the replica")
                        .isZero();

                first.stop();
                long sessionsOnFirst = first.sessionsOf(CLIENT);
                second.promote();
                first.startAsReplicaOf(second);
                firstCheck.passes(true);
                awaitInserts(second);

                assertThat(health(node)).containsExactly(Health.DOWN, Health.UP);
                assertThat(first.query("select pg_is_in_recovery()")).isEqualTo("t");
                assertThat(sessionsOnFirst).isPositive().isEqualTo(first.sessionsOf(CLIENT));
                assertThat(inserts)
                        .filteredOn(insert -> insert.beganNanos() - downNanos >= 0)
                        .allMatch(insert -> insert.port() == second.port());
            } finally {
                writing = false;
            }
            Background.result(writer);
            List<String> rows = psql(second, port, "select count(*) from t");
            assertThat(Integer.parseInt(rows.get(0))).isGreaterThanOrEqualTo(inserts.size());
        }
    }

    /** Like Patroni's {@code /primary}: passes while the server holds the leader lock and is not in recovery. */
    private static SwitchableCheck leaderCheck(Postgresql server) throws IOException {
        return new SwitchableCheck(
                () -> server.query("select pg_is_in_recovery()").equals("f"));
    }

    /** Takes the leader lock away. The server keeps running, so only Millrace can close its sessions. Returns when it did. */
    private static long demoteWhileRunning(TestNode node, Postgresql leader, SwitchableCheck check) throws IOException {
        int port = node.address("db").getPort();
        try (PostgresqlSession idle = new PostgresqlSession(port, CLIENT);
                PostgresqlSession busy = new PostgresqlSession(port, CLIENT)) {
            busy.send("select pg_sleep(600)");
            check.passes(false);
            Await.until("the old leader DOWN", () -> health(node).get(0) == Health.DOWN);
            assertThatThrownBy(idle::result).isInstanceOf(SocketException.class);
            // The routing follows the verdict a moment later, but before the first reset.
            long downNanos = System.nanoTime();
            assertThatThrownBy(busy::result).isInstanceOf(SocketException.class);

            assertThat(leader.query("select pg_is_in_recovery()")).isEqualTo("f");
            assertThatThrownBy(() -> new PostgresqlSession(port, CLIENT).close())
                    .as("a connection while there is no leader")
                    .isInstanceOf(SocketException.class);
            return downNanos;
        }
    }

    private static List<Health> health(TestNode node) {
        return node.node().health().pools().get(0).members().stream()
                .map(MemberStatus::health)
                .toList();
    }

    private static List<String> psql(Postgresql programs, int port, String sql) throws IOException {
        return programs.run("psql", "-XAt", "-h", "127.0.0.1", "-p", "" + port, "-U", "postgres", "-c", sql);
    }

    private Void keepInserting(int port) {
        while (writing) {
            long beganNanos = System.nanoTime();
            try (PostgresqlSession session = new PostgresqlSession(port, CLIENT)) {
                String server = session.query("insert into t values (1) returning inet_server_port()");
                inserts.add(new Insert(beganNanos, Integer.parseInt(server)));
            } catch (IOException noLeader) {
                // Expected between the demotion and the promotion.
            }
            LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
        }
        return null;
    }

    private void awaitInserts(Postgresql server) {
        Await.until(
                Duration.ofSeconds(30),
                () -> "inserts on port " + server.port(),
                () -> inserts.stream()
                                .filter(insert -> insert.port() == server.port())
                                .count()
                        >= 20);
    }
}
