package io.millrace.proxy.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.TestNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Health check steps find the primary of two real Redis servers, in a network namespace with only loopback. */
@Tag("ha")
class RedisFailoverIT {
    private static final String PASSWORD = "hunter2";
    private static final int LISTENER = 6379;
    private static final int FIRST = 6380;
    private static final int SECOND = 6381;
    private static final String SETUP = """
            listeners: [ { name: redis, bind: 127.0.0.1:6379, protocol: tcp, pool: redis } ]
            pools:
              - name: redis
                endpoints: [ 127.0.0.1:6380, 127.0.0.1:6381 ]
                health-check:
                  type: tcp
                  interval: 100ms
                  longest-interval: 100ms
                  timeout: 300ms
                  rise: 1
                  fall: 2
                  steps:
                    - { send: "AUTH %s\\r\\n", expect: "+OK" }
                    - { send-hex: 50494e470d0a, expect-regex: '^\\+PONG' }
                    - { send: "info replication\\r\\n", expect: "role:master" }
                    - { send: "QUIT\\r\\n", expect-hex: 2b4f4b }
            """;

    @Test
    void clientsFollowThePrimaryThroughAPromotionAndBack(@TempDir Path directory) throws Exception {
        try (ChildProcess child = new ChildProcess(
                Map.of(),
                "unshare",
                "-rn",
                "sh",
                "-c",
                "ip link set lo up && exec \"$@\"",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                Inside.class.getName(),
                Programs.redis(),
                directory.toString())) {
            assertThat(child.awaitExit(120)).as("%s", child.lines()).isZero();
        }
    }

    /** The checks that run inside the namespace; a failed one ends the process with exit code 1. */
    static final class Inside {
        private Inside() {}

        public static void main(String[] arguments) throws Exception {
            CapturedLog log = CapturedLog.attached();
            try (ChildProcess first = redis(arguments, FIRST);
                    ChildProcess second = redis(arguments, SECOND);
                    TestNode node = TestNode.start(1, SETUP.formatted(PASSWORD))) {
                follow(SECOND, FIRST);
                awaitPrimary(node, FIRST);
                awaitResult(node, 1, "L7 body at step 3: no match in ");

                first.signal("KILL");
                first.awaitExit();
                assertThat(ask(SECOND, "REPLICAOF NO ONE")).isEqualTo("+OK");
                awaitPrimary(node, SECOND);

                try (ChildProcess returned = redis(arguments, FIRST, "--replicaof", "127.0.0.1", "" + SECOND)) {
                    awaitResult(node, 0, "L7 body at step 3");
                    awaitPrimary(node, SECOND);
                    assertThat(ask(FIRST, "REPLICAOF NO ONE")).isEqualTo("+OK");
                    follow(SECOND, FIRST);
                    awaitPrimary(node, FIRST);

                    node.reload(SETUP.formatted(PASSWORD + "-old"));
                    awaitResult(node, 0, "L7 body at step 1");
                    assertThat(returned.alive() && second.alive()).isTrue();
                }
                assertThat(log.lines())
                        .anyMatch(line -> line.message().contains("at step 3"))
                        .noneMatch(line -> line.message().contains(PASSWORD));
            }
        }

        private static ChildProcess redis(String[] programAndDirectory, int port, String... more) throws IOException {
            String options = "--bind 127.0.0.1 --port %d --requirepass %s --masterauth %2$s --dbfilename %1$d.rdb";
            List<String> command = new ArrayList<>(List.of(programAndDirectory[0], "--dir", programAndDirectory[1]));
            command.addAll(List.of(options.formatted(port, PASSWORD).split(" ")));
            command.addAll(List.of(more));
            ChildProcess redis = new ChildProcess(Map.of(), command.toArray(String[]::new));
            redis.awaitLine(line -> line.contains("Ready to accept connections"));
            return redis;
        }

        private static void follow(int replica, int primary) throws IOException {
            assertThat(ask(replica, "REPLICAOF 127.0.0.1 " + primary)).isEqualTo("+OK");
        }

        /**
         * Waits until only the primary is UP and has all traffic. The routing follows a verdict a moment later, and a
         * replica would refuse the writes.
         */
        private static void awaitPrimary(TestNode node, int port) throws IOException {
            int index = port == FIRST ? 0 : 1;
            Await.until("the primary on port " + port, () -> {
                var members = node.node().health().pools().get(0).members();
                MemberStatus primary = members.get(index);
                MemberStatus other = members.get(1 - index);
                return primary.health() == Health.UP
                        && primary.share() > 0
                        && other.health() == Health.DOWN
                        && other.share() == 0;
            });
            for (int i = 0; i < 4; i++) {
                assertThat(ask(LISTENER, "SET writer " + port)).isEqualTo("+OK");
            }
        }

        private static void awaitResult(TestNode node, int endpoint, String start) {
            Await.until(start, () -> {
                var check = node.node()
                        .health()
                        .pools()
                        .get(0)
                        .members()
                        .get(endpoint)
                        .check();
                return String.valueOf(check.lastResult()).startsWith(start);
            });
        }

        /** The first line of the reply. */
        private static String ask(int port, String command) throws IOException {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.setSoTimeout(30_000);
                socket.getOutputStream().write(("AUTH " + PASSWORD + "\r\n" + command + "\r\n").getBytes(US_ASCII));
                BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
                assertThat(in.readLine()).isEqualTo("+OK");
                return in.readLine();
            }
        }
    }
}
