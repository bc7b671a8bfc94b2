package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The priorities of the threads of a process, as the kernel tells them. */
@EnabledOnOs(OS.LINUX)
@Tag("process")
final class TrafficFirstIT {
    private static final int SCHED_BATCH = 3;
    private static final int NICE_FIELD = 19;
    private static final int POLICY_FIELD = 41;

    private static final String PLAIN = """
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: web } ]
            pools:
              - name: web
                zones: [ { name: z, endpoints: [ "127.0.0.1:1" ] } ]
            """;
    private static final String SESSIONS = "    affinity: { table: { on: source } }\n";
    private static final String ADMIN = "admin: { bind: \"127.0.0.1:0\" }\n";
    private static final List<String> AT_ONCE =
            List.of("-Dmillrace.traffic-first.after-seconds=0", "-Dio.netty.noUnsafe=false");

    private record Priority(int policy, int nice) {}

    @Test
    void adminListenerAndCompilersStepBackButNoThreadThatAReloadStarts(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("lb.yaml"), PLAIN);
        try (MillraceProcess millrace =
                new MillraceProcess(List.of("nice", "-n", "2"), AT_ONCE, "run", file.toString())) {
            millrace.awaitLine(line -> line.contains("Node pool "));
            Priority usual = priorities(millrace, "java").iterator().next();
            Priority low = new Priority(SCHED_BATCH, Math.min(19, usual.nice() + 10));
            // As an upgrade does; the steps must not add up.
            String renice = "renice $1 -p $(grep -l '^C1 Compiler' /proc/$2/task/*/comm | cut -d/ -f5)";
            assertThat(new ProcessBuilder("sh", "-c", renice, "sh", "" + (low.nice() - 1), "" + millrace.pid())
                            .start()
                            .waitFor())
                    .isZero();
            Files.writeString(file, PLAIN + ADMIN);
            millrace.signal("HUP");
            millrace.awaitLine(line -> line.contains("traffic comes first"));
            assertThat(priorities(millrace, "millrace-sess")).isEmpty();

            Files.writeString(file, PLAIN + SESSIONS + ADMIN);
            reloadByAdminListener(millrace);
            Await.until(
                    "a thread for sessions",
                    () -> !priorities(millrace, "millrace-sess").isEmpty());

            assertThat(priorities(millrace, "millrace-admin")).containsExactly(low);
            assertThat(priorities(millrace, "C1 Compiler")).containsExactly(low);
            for (String name : List.of("worker", "millrace-health", "millrace-sess", "VM Thread")) {
                assertThat(priorities(millrace, name)).as(name).containsExactly(usual);
            }
        }
    }

    @Test
    void inAClusterCompilersStepBackAndSoDoesAnAdminListenerThatComesLater(@TempDir Path folder) throws Exception {
        String clustered = PLAIN
                + "cluster: { bind: \"127.0.0.1:%1$d\", peers: [ \"127.0.0.1:%1$d\" ] }\n"
                        .formatted(ReservedPort.next());
        Path file = Files.writeString(folder.resolve("lb.yaml"), clustered);
        try (MillraceProcess millrace = new MillraceProcess(AT_ONCE, "run", file.toString())) {
            millrace.awaitLine(line -> line.contains("traffic comes first"));
            Files.writeString(file, clustered + ADMIN);
            millrace.signal("HUP");
            millrace.awaitLine(line -> line.contains(" reloaded in "));

            for (String name : List.of("C1 Compiler", "millrace-admin")) {
                assertThat(priorities(millrace, name))
                        .as(name)
                        .extracting(Priority::policy)
                        .containsExactly(SCHED_BATCH);
            }
            assertThat(priorities(millrace, "millrace-sess")).isEqualTo(priorities(millrace, "VM Thread"));
        }
    }

    private static void reloadByAdminListener(MillraceProcess millrace) throws Exception {
        String line = millrace.awaitLine(each -> each.contains("admin on "));
        int port = Integer.parseInt(line.substring(line.lastIndexOf(':') + 1));
        try (RawClient client = RawClient.connect(new InetSocketAddress("127.0.0.1", port))) {
            String request = "POST /reload HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                    + "Content-Length: 2\r\n\r\n{}";
            assertThat(client.exchange(request).status()).isEqualTo(200);
        }
    }

    /** Spec: proc_pid_stat(5); what follows the name begins with field 3. */
    private static Set<Priority> priorities(MillraceProcess millrace, String namePrefix) {
        Set<Priority> found = new HashSet<>();
        for (File thread : new File("/proc/" + millrace.pid() + "/task").listFiles()) {
            try {
                String stat = Files.readString(thread.toPath().resolve("stat"));
                String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
                if (stat.contains("(" + namePrefix)) {
                    found.add(new Priority(
                            Integer.parseInt(fields[POLICY_FIELD - 3]), Integer.parseInt(fields[NICE_FIELD - 3])));
                }
            } catch (IOException ignored) {
                // The thread has just ended.
            }
        }
        return found;
    }
}
