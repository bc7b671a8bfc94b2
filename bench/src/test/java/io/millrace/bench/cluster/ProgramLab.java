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
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Millrace processes on the first hosts of a {@link Lan}, and sticky HTTP clients with their backends on the last. */
final class ProgramLab implements AutoCloseable {

    /** The code under test. */
    static final String CURRENT = System.getProperty("java.class.path");

    /** The root of the repository. */
    static final Path HOME = Path.of(System.getProperty("millrace.home", ".."));

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String ADMIN = "http://127.0.0.1:9901";

    /* Round robin, so that a client whose session is lost rarely gets its backend by chance. */
    private static final String CONFIGURATION = """
            node: { name: n%1$d, workers: 1 }
            admin: { bind: 127.0.0.1:9901 }
            # The clients do not reconnect, and a step can take minutes on a busy machine.
            listeners: [ { name: web, bind: "%2$s:8080", protocol: http, pool: shop, timeouts: { client-idle: 1h } } ]
            pools:
              - name: shop
                balance: round-robin
                affinity: { table: { on: { cookie: session } } }
                zones: [ { name: z, endpoints: [ %3$s ] } ]
            cluster:
              bind: "%2$s:7946"
              peers: [ "%4$s:7946" ]
              ready-within: 60s
              tls: { certificate: n%1$d.pem, key: n%1$d.key, ca: ca.pem }
              %5$s
            """;

    private final LabCluster cluster;
    private final int clientHost;
    private final NodeProcess clients;
    private final Map<Integer, NodeProcess> nodes = new HashMap<>();
    private final List<ProcessHandle> successors = new ArrayList<>();
    private UnaryOperator<String> edit = UnaryOperator.identity();
    private int sessions;

    ProgramLab(int nodeCount) {
        clientHost = nodeCount + 1;
        cluster = new LabCluster(clientHost);
        clients = cluster.run(clientHost, "clients", LabCluster.java(TakeoverClients.class, address(clientHost)));
    }

    Lan lan() {
        return cluster.lan();
    }

    private String address(int host) {
        return lan().address(host);
    }

    /** Changes the configuration of the nodes that start from now on. */
    void editConfiguration(UnaryOperator<String> next) {
        edit = next;
    }

    /** Starts a node with one seed and a further key of {@code cluster}, and waits until it takes clients. */
    void start(int host, int seed, String classPath, String clusterKey) throws IOException {
        String name = "n" + host;
        cluster.authority()
                .write(name, cluster.file(name + ".pem"), cluster.file(name + ".key"), cluster.file("ca.pem"));
        String backends = NamedBackends.ports().stream()
                .map(port -> address(clientHost) + ":" + port)
                .collect(Collectors.joining(", "));
        Path file = cluster.file(name + ".yaml");
        Files.writeString(
                file, edit.apply(CONFIGURATION.formatted(host, address(host), backends, address(seed), clusterKey)));
        Files.deleteIfExists(cluster.file(name + ".log"));
        List<String> command = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" >&2", "sh"));
        command.addAll(runCommand(classPath, file));
        nodes.put(host, cluster.run(host, name, command));
        cluster.awaitLine(name, "listener web");
        await(() -> admin(host, "/ready").contains("true"), () -> log(host));
        // These requests may fail: the clients still hold connections to an earlier process.
        askAgain(Math.min(sessions, 20), host);
    }

    /** The command line of a node with the given code. */
    static List<String> runCommand(String classPath, Path file) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java));
        command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m", "-cp", classPath));
        command.addAll(
                List.of("--add-opens=java.base/java.net=ALL-UNNAMED", "--add-opens=java.base/java.io=ALL-UNNAMED"));
        command.add("--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED");
        command.addAll(
                List.of("-Dmillrace.rehearsal.exchanges=0", "io.millrace.proxy.cli.Main", "run", file.toString()));
        return command;
    }

    /** Runs {@code millrace upgrade} for a node. A successor runs until the lab is closed. */
    UpgradeResult upgrade(int host) throws IOException, InterruptedException {
        return upgrade(host, HOME);
    }

    UpgradeResult upgrade(int host, Path installation) throws IOException, InterruptedException {
        Path launcher = installation.resolve("bin/millrace");
        List<String> command = new ArrayList<>(lan().on(host));
        command.addAll(List.of(
                launcher.toString(),
                "upgrade",
                cluster.file("n" + host + ".yaml").toString()));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment()
                .put("MILLRACE_JVM_OPTS", "-XX:TieredStopAtLevel=1 -Xmx512m -Dmillrace.rehearsal.exchanges=0");
        UpgradeResult result = UpgradeResult.of(builder);
        result.successor().ifPresent(successors::add);
        return result;
    }

    /** Stops a node gracefully. */
    void stop(int host) {
        ProcessHandle process = ProcessHandle.of(nodes.remove(host).pid()).orElseThrow();
        process.destroy();
        assertThat(process.onExit()).succeedsWithin(PATIENCE);
    }

    /** Ends a node with SIGKILL. */
    void kill(int host) {
        ProcessHandle process = ProcessHandle.of(nodes.remove(host).pid()).orElseThrow();
        process.destroyForcibly();
        assertThat(process.onExit()).succeedsWithin(PATIENCE);
    }

    String log(int host) {
        try {
            return Files.readString(cluster.file("n" + host + ".log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the body of a response of a node's admin API; empty if there was none. */
    String admin(int host, String path, String... curlOptions) {
        List<String> command = new ArrayList<>(lan().on(host));
        command.addAll(List.of("curl", "-s", "--noproxy", "*", "--max-time", "20", ADMIN + path));
        command.addAll(List.of(curlOptions));
        try {
            return new String(
                    new ProcessBuilder(command).start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The lines of a node's metrics that begin with a prefix. */
    List<String> samples(int host, String prefix) {
        return admin(host, "/metrics")
                .lines()
                .filter(line -> line.startsWith(prefix))
                .toList();
    }

    /** The sum of a metric's samples. */
    long metric(int host, String name) {
        return samples(host, name).stream()
                .filter(line -> " {".indexOf(line.charAt(name.length())) >= 0)
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Creates a session for each of a number of new clients, spread over these nodes. */
    void addClients(int count, int... through) {
        String answer = clients.ask("meet", "web", 1 + sessions, count, 5_000, addresses(through));
        assertThat(answer).as("clients that got a response").startsWith(count + " ");
        sessions += count;
    }

    /** Waits until these nodes have every session, and returns how long that took. */
    Duration awaitSessions(int... hosts) {
        return await(
                () -> IntStream.of(hosts).allMatch(host -> metric(host, "millrace_sessions") == sessions), this::logs);
    }

    /** Sends every client through each of these nodes. */
    void assertAllClientsKeepTheirBackends(int... through) {
        for (int host : through) {
            assertThat(askAgain(sessions, host))
                    .as("kept, moved and failed through n%d", host)
                    .startsWith(sessions + " 0 0 ");
        }
    }

    private String askAgain(int count, int host) {
        long noKill = System.nanoTime() + Duration.ofHours(1).toNanos();
        return clients.ask("again", "web", 1, count, noKill, address(host));
    }

    private String addresses(int... hosts) {
        return IntStream.of(hosts).mapToObj(this::address).collect(Collectors.joining(" "));
    }

    String logs() {
        return nodes.keySet().stream()
                .map(host -> "n" + host + ":\n" + log(host))
                .collect(Collectors.joining());
    }

    /** Polls until a condition holds, and returns how long that took. */
    static Duration await(BooleanSupplier condition, Supplier<Object> seen) {
        long began = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - began > PATIENCE.toNanos()) {
                throw new AssertionError("not within " + PATIENCE + ": " + seen.get());
            }
            LockSupport.parkNanos(100_000_000);
        }
        return Duration.ofNanos(System.nanoTime() - began);
    }

    @Override
    public void close() {
        successors.forEach(ProcessHandle::destroyForcibly);
        cluster.close();
    }
}
