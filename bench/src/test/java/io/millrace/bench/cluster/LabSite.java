package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * A cluster of the real program on some hosts of a {@link Lan}, and other programs beside it.
 *
 * <p>Closing copies all logs into a new directory under the system property {@code millrace.test.logs}, if that is set.
 */
class LabSite implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Compilers and the warm-up of three nodes would take the CPU from the failure detectors. */
    private static final String JVM_OPTIONS =
            "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dmillrace.rehearsal.exchanges=0";

    private static final String NODE = """
            node: { name: node-%1$d, workers: 1 }
            admin: {}
            cluster:
              bind: "%2$s:7946"
              peers: [ %3$s ]
              tls: { certificate: node-%1$d.pem, key: node-%1$d.key, ca: ca.pem }
              overrides: shared
              detection: %4$s
            """;

    static final String ADMIN = "http://127.0.0.1:9900";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final LabCluster cluster;
    private final List<Integer> members;
    private final Map<Integer, NodeProcess> nodes = new HashMap<>();

    /** @param members the hosts that run a node */
    LabSite(int hosts, List<Integer> members) {
        this.cluster = new LabCluster(hosts);
        this.members = members;
    }

    /** Writes a node's certificate and its file, which ends with {@code sections}. */
    void configure(int host, String detection, String sections) throws IOException {
        writeCertificate("node-" + host);
        String peers = members.stream().map(peer -> address(peer) + ":7946").collect(Collectors.joining(", "));
        Files.writeString(config(host), NODE.formatted(host, address(host), peers, detection) + sections);
    }

    /** Writes NAME.pem, NAME.key and ca.pem, unless they exist. */
    void writeCertificate(String name) throws IOException {
        Path key = file(name + ".key");
        if (!Files.exists(key)) {
            cluster.authority().write(name, file(name + ".pem"), key, file("ca.pem"));
            Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
        }
    }

    /** Writes the output of {@code millrace ha PROGRAM} for a node into a file. */
    Path generate(String program, int host) throws IOException {
        return Files.writeString(
                file(program + "-" + host + ".conf"), output(host, millrace("ha", program, config(host))));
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
        return millraceOf(ProgramLab.HOME, arguments);
    }

    static List<String> millraceOf(Path installation, Object... arguments) {
        Path launcher = installation.resolve("bin/millrace");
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

    /** Starts a program whose output all goes to its log file. */
    NodeProcess start(int host, String name, List<String> command) {
        List<String> logged = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" >&2", "sh"));
        logged.addAll(command);
        return cluster.run(host, name + "-" + host, logged);
    }

    /** Starts a class of the tests. Its standard error goes to its log file. */
    NodeProcess startJava(int host, String name, Class<?> main, String... arguments) {
        List<String> command = LabCluster.java(main, arguments);
        command.add(1, "-XX:TieredStopAtLevel=1");
        return cluster.run(host, name + "-" + host, command);
    }

    /** Starts {@link NamedBackends} and waits until they listen. */
    NodeProcess startBackends(int host) {
        NodeProcess backends = startJava(host, "backends", BackendProcess.class, address(host));
        backends.answer();
        return backends;
    }

    String log(int host, String name) {
        try {
            return Files.readString(file(name + "-" + host + ".log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void awaitLog(int host, String name, String text) {
        cluster.awaitLine(name + "-" + host, text);
    }

    void startNode(int host) {
        nodes.put(host, start(host, "node", millrace("run", config(host))));
    }

    /** Starts a node of an {@link EarlierRelease}. */
    void startNode(int host, String classPath) {
        nodes.put(host, start(host, "node", ProgramLab.runCommand(classPath, config(host))));
    }

    /** Waits until a node is ready and connected to all others. */
    void awaitReady(int host) {
        await(
                "node " + host + " is ready in the whole cluster",
                () -> hasMembers(host, members.size()) && isReady(host));
    }

    /** Waits until a node that is cut off has noticed that. */
    void awaitAlone(int host) {
        await("node " + host + " is alone", () -> hasMembers(host, 1));
    }

    boolean isReady(int host) {
        return get(host, "/ready").path("ready").asBoolean();
    }

    private boolean hasMembers(int host, int count) {
        return curl(host, "/metrics").matches("(?s).*\nmillrace_cluster_members(\\{[^}]*})? " + count + "(\\.0)?\n.*");
    }

    /** Returns a response of a node's admin API, or a missing node if there is none. */
    JsonNode get(int host, String path) {
        return JSON.readTree(curl(host, path));
    }

    void post(int host, String path, String json) {
        String response = curl(host, path, "-H", "Content-Type: application/json", "-d", json, "-w", " %{http_code}");
        assertThat(response).as("POST %s on node %d", path, host).matches("(?s).* 2\\d\\d");
    }

    private String curl(int host, String path, String... options) {
        List<String> command =
                new ArrayList<>(List.of("sh", "-c", "curl -s --noproxy '*' -m 30 \"$@\" || true", "sh", ADMIN + path));
        command.addAll(List.of(options));
        return output(host, command);
    }

    /** Detaches a host for {@code length}, or until {@code meanwhile} returns. Returns an instant just before the heal. */
    long detachFor(int host, Duration length, Runnable meanwhile) {
        System.out.println(Instant.now() + " host " + host + " is detached for " + length.toMillis() + " ms");
        lan().detach(host);
        long endNanos = System.nanoTime() + length.toNanos();
        meanwhile.run();
        while (endNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(endNanos - System.nanoTime());
        }
        long healedNanos = System.nanoTime();
        lan().attach(host);
        System.out.println(Instant.now() + " host " + host + " is attached");
        return healedNanos;
    }

    /** Waits until all nodes are ready after one has returned, and prints how long that one took. */
    void awaitReturn(int host, long healedNanos) {
        awaitReady(host);
        printTime("from the heal until node " + host + " is ready", healedNanos);
        members.forEach(this::awaitReady);
    }

    static void printTime(String what, long sinceNanos) {
        System.out.println(what + ": " + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos) + " ms");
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

    String logs() {
        return shell(1, "tail -n 25 '" + file("") + "'/*.log");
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
    public void close() throws IOException {
        try (cluster) {
            String kept = System.getProperty("millrace.test.logs");
            if (kept != null) {
                Path directory = Files.createTempDirectory(Files.createDirectories(Path.of(kept)), "site-");
                shell(1, "cp '" + file("") + "'/*.log '" + directory + "'");
                System.out.println("logs: " + directory);
            }
        }
    }
}
