package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** Three nodes that bind one virtual address, a host with {@link StickyClients} and backends, and one for a router. */
final class VirtualAddressSite implements AutoCloseable {
    static final List<Integer> NODES = List.of(1, 2, 3);
    static final int CLIENTS = 4;
    static final int ROUTER = 5;

    /** The longest silence when a network fails or returns, or a node restarts. It takes under a second when idle. */
    static final Duration SHORT_SILENCE = Duration.ofSeconds(5);

    /** The longest silence when only the readiness check can notice a failure. It takes under 3 s when idle. */
    static final Duration LONG_SILENCE = Duration.ofSeconds(10);

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Compilers and the warm-up of three nodes would take the CPU from the failure detectors. */
    private static final String JVM_OPTIONS =
            "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dmillrace.rehearsal.exchanges=0";

    /* Without idle backend connections, a node that is cut off has connects under way, which then time out. */
    private static final String CONFIG = """
            node: { name: node-%1$d, workers: 1 }
            admin: {}
            listeners:
              - { name: web, bind: "%3$s:8080", protocol: http, pool: shop }
              - { name: game, bind: "%3$s:5000", protocol: udp, pool: game }
            pools:
              - name: shop
                balance: round-robin
                affinity: { table: { on: { cookie: session } } }
                idle-connections: { max: 0 }
                endpoints: [ %4$s ]
              - { name: game, balance: round-robin, endpoints: [ %4$s ] }
            cluster:
              bind: "%2$s:7946"
              peers: [ %5$s ]
              tls: { certificate: node-%1$d.pem, key: node-%1$d.key, ca: ca.pem }
            ha: %6$s
            """;

    private final LabCluster cluster = new LabCluster(ROUTER);
    private final Map<Integer, NodeProcess> nodes = new HashMap<>();
    private final NodeProcess clients;

    /** Writes each node's file with its {@code ha} section. Starts the backends, but no node and no load. */
    VirtualAddressSite(String address, IntFunction<String> ha) throws IOException {
        String backends = NamedBackends.ports().stream()
                .map(port -> address(CLIENTS) + ":" + port)
                .collect(Collectors.joining(", "));
        String peers = NODES.stream().map(host -> address(host) + ":7946").collect(Collectors.joining(", "));
        for (int host : NODES) {
            String name = "node-" + host;
            cluster.authority().write(name, file(name + ".pem"), file(name + ".key"), file("ca.pem"));
            Files.writeString(
                    config(host), CONFIG.formatted(host, address(host), address, backends, peers, ha.apply(host)));
        }
        List<String> command = LabCluster.java(StickyClients.class, address(CLIENTS), address);
        command.add(1, "-XX:TieredStopAtLevel=1");
        clients = cluster.run(CLIENTS, "clients", command);
    }

    String address(int host) {
        return cluster.lan().address(host);
    }

    Lan lan() {
        return cluster.lan();
    }

    Path file(String name) {
        return cluster.file(name);
    }

    Path config(int host) {
        return file("node-" + host + ".yaml");
    }

    NodeProcess node(int host) {
        return nodes.get(host);
    }

    /** The command line of the real program. */
    static List<String> millrace(Object... arguments) {
        Path launcher = Path.of(System.getProperty("millrace.home", ".."), "bin/millrace");
        List<String> command = new ArrayList<>(List.of(
                "env",
                "MILLRACE_JAVA=" + System.getProperty("java.home"),
                "MILLRACE_ARCHIVE=off",
                "MILLRACE_JVM_OPTS=" + JVM_OPTIONS,
                launcher.toString()));
        for (Object argument : arguments) {
            command.add(argument.toString());
        }
        return command;
    }

    /** Writes the output of {@code millrace ha PROGRAM} for a node into a file. */
    Path generate(String program, int host) throws IOException {
        return Files.writeString(
                file(program + "-" + host + ".conf"), output(host, millrace("ha", program, config(host))));
    }

    /** Starts a program whose output all goes to its log file. */
    NodeProcess start(int host, String name, List<String> command) {
        List<String> logged = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" >&2", "sh"));
        logged.addAll(command);
        return cluster.run(host, name + "-" + host, logged);
    }

    void awaitLog(int host, String name, String text) {
        cluster.awaitLine(name + "-" + host, text);
    }

    void startNode(int host) {
        nodes.put(host, start(host, "node", millrace("run", config(host))));
    }

    /** Waits until a node is ready and directly connected to both others. */
    void awaitReady(int host) {
        awaitMembers(host, NODES.size());
    }

    /** Waits until a node that is cut off has noticed that. */
    void awaitAlone(int host) {
        awaitMembers(host, 1);
    }

    private void awaitMembers(int host, int members) {
        String script = "curl -s --noproxy '*' -m 5 127.0.0.1:9900/ready 127.0.0.1:9900/metrics || true";
        await("node " + host + " is ready in a cluster of " + members, () -> {
            String said = output(host, List.of("sh", "-c", script));
            return said.matches(
                    "(?s).*\"ready\" ?: ?true.*\nmillrace_cluster_members(\\{[^}]*})? " + members + "(\\.0)?\n.*");
        });
    }

    /** Sends SIGTERM, and does not wait. */
    void terminate(int host) {
        ProcessHandle.of(node(host).pid()).orElseThrow().destroy();
    }

    void awaitExit(int host) {
        await(
                "node " + host + " has stopped",
                () -> ProcessHandle.of(node(host).pid()).isEmpty());
    }

    /**
     * Starts the load if need be, and waits until each client was served after an instant. Asserts that since the last
     * call no client changed its backend, and none went without responses for {@code silence}.
     */
    StickyClients.Report awaitAllServed(String step, long afterNanos, Duration silence) {
        clients.tell(afterNanos);
        StickyClients.Report report = StickyClients.Report.parse(clients.answer(PATIENCE));
        System.out.println(step + ": " + report);
        assertThat(report.backends()).as("backends in use, %s", step).isGreaterThan(1);
        assertThat(report.moved())
                .as(() -> "clients that changed backends, " + step + "\n" + logs())
                .isZero();
        assertThat(report.silenceMillis())
                .as(() -> "UDP silence, " + step + "\n" + logs())
                .isLessThan(silence.toMillis());
        // An HTTP client also waits for the timeouts of a lost request and a lost connect.
        assertThat(report.httpSilenceMillis())
                .as(() -> "HTTP silence, " + step + "\n" + logs())
                .isLessThan(silence.toMillis() + 2L * StickyClients.TIMEOUT_MILLIS);
        return report;
    }

    private String logs() {
        return shell(CLIENTS, "tail -n 25 '" + file("") + "'/*.log");
    }

    /** Runs a command on a host and returns its standard output. */
    String output(int host, List<String> command) {
        List<String> there = new ArrayList<>(lan().on(host));
        there.addAll(command);
        try {
            Process process = new ProcessBuilder(there)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.onExit().join().exitValue()).as("%s", command).isZero();
            return output;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String shell(int host, String script) {
        return output(host, List.of("sh", "-ec", script));
    }

    /** Polls, because other processes do not signal their state. */
    void await(String what, BooleanSupplier condition) {
        long beganNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - beganNanos > PATIENCE.toNanos()) {
                throw new AssertionError("not within " + PATIENCE + ": " + what + "\n" + logs());
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
