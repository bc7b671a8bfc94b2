package io.millrace.bench.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A cluster whose nodes are processes on the hosts of a {@link Lan}, one each, with TLS between them.
 *
 * <p>Threading: one thread. Ownership: closing ends all nodes and takes network and files away.
 */
final class LabCluster implements AutoCloseable {
    private static final int PORT = 7946;
    private static final List<String> JVM = List.of(
            "-XX:+UseParallelGC",
            "-Xmx1500m",
            "--add-opens=java.base/java.net=ALL-UNNAMED",
            "--add-opens=java.base/java.io=ALL-UNNAMED");
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final long LOOK_AGAIN_MILLIS = 2;

    private final Lan lan;
    private final int hosts;
    private final Path folder;
    private final Authority authority = new Authority();
    private final List<NodeProcess> nodes = new ArrayList<>();

    LabCluster(int hosts) {
        this.hosts = hosts;
        this.lan = new Lan(hosts);
        try {
            this.folder = Files.createTempDirectory("millrace-cluster-");
        } catch (IOException e) {
            lan.close();
            throw new UncheckedIOException(e);
        }
    }

    Lan lan() {
        return lan;
    }

    NodeProcess start(int host) {
        return start(host, 0);
    }

    /** Starts a node on a host, whose clock is so much ahead, or behind when that is negative. */
    NodeProcess start(int host, long aheadMillis) {
        return run(host, name(host), node(host, aheadMillis));
    }

    private static String name(int host) {
        return "node-" + host;
    }

    private List<String> node(int host, long aheadMillis) {
        String name = name(host);
        Path certificate = file(name + ".p12");
        authority.write(name, certificate);
        List<String> command =
                java(ClusterNode.class, name, certificate.toString(), Long.toString(aheadMillis), address(host));
        for (int other = 1; other <= hosts; other++) {
            if (other != host) {
                command.add(address(other));
            }
        }
        return command;
    }

    /** Runs another program on a host, which is spoken with as nodes are. */
    NodeProcess run(int host, String name, List<String> command) {
        List<String> there = new ArrayList<>(lan.on(host));
        there.addAll(command);
        NodeProcess process = new NodeProcess(name, there, file(name + ".log"));
        nodes.add(process);
        return process;
    }

    /**
     * Starts Millrace itself on a host, with its backends on another one.
     *
     * @param archive what {@code MILLRACE_ARCHIVE} is for it
     */
    NodeProcess startProgram(int host, int backends, String archive) throws IOException {
        String name = name(host);
        authority.write(name, file(name + ".pem"), file(name + ".key"), file("ca.pem"));
        Path home = Path.of(System.getProperty("millrace.home", ".."));
        Path configuration = file(name + ".yaml");
        String text = Files.readString(home.resolve("bench/peers/sessions-millrace.yaml"));
        Map<String, String> values = Map.of(
                "NAME",
                name,
                "HOST",
                lan.address(host),
                "PEERS",
                address(1) + ", " + address(2),
                "BACKENDS",
                String.join(
                        ", ",
                        NamedBackends.ports().stream()
                                .map(port -> lan.address(backends) + ":" + port)
                                .toList()));
        for (Map.Entry<String, String> value : values.entrySet()) {
            text = text.replace("@" + value.getKey() + "@", value.getValue());
        }
        Files.writeString(configuration, text);
        String program =
                home.resolve("bin/millrace").toAbsolutePath().normalize().toString();
        return run(
                host,
                name,
                List.of(
                        "env",
                        "MILLRACE_JAVA=" + System.getProperty("java.home"),
                        "MILLRACE_ARCHIVE=" + archive,
                        "sh",
                        "-c",
                        "exec \"$@\" >&2",
                        "sh",
                        program,
                        "run",
                        configuration.toString()));
    }

    /** What starts a program of this one's classes on its Java. */
    static List<String> java(Class<?> main, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(JVM);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        command.addAll(List.of(arguments));
        return command;
    }

    Authority authority() {
        return authority;
    }

    /** Waits until a line of what a program logs has that text. */
    void awaitLine(String program, String text) {
        long began = System.nanoTime();
        while (!log(program).contains(text)) {
            if (System.nanoTime() - began > PATIENCE.toNanos()) {
                throw new IllegalStateException("not within " + PATIENCE + ": \"" + text + "\" in\n" + log(program));
            }
            pause();
        }
    }

    private String log(String program) {
        try {
            return Files.readString(file(program + ".log"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A file that goes with the cluster. */
    Path file(String name) {
        return folder.resolve(name);
    }

    private String address(int host) {
        return lan.address(host) + ":" + PORT;
    }

    /** Starts nodes on these hosts, one after the other, and waits until all are one cluster and ready. */
    List<NodeProcess> startAll(int... on) {
        List<NodeProcess> started = new ArrayList<>();
        for (int host : on) {
            started.add(start(host));
            awaitTogether(started);
        }
        return started;
    }

    /** Waits until these nodes, and no others, are one cluster and ready; how long that took. */
    static Duration awaitTogether(List<NodeProcess> nodes) {
        long began = System.nanoTime();
        nodes.forEach(node -> await(node, state -> state.members() == nodes.size() && state.ready()));
        return Duration.ofNanos(System.nanoTime() - began);
    }

    /** Waits until the tables of these nodes are the same, with so many sessions; how long that took. */
    static Duration awaitEqual(List<NodeProcess> nodes, long sessions) {
        long began = System.nanoTime();
        boolean equal = false;
        while (!equal) {
            List<NodeState> states = nodes.stream().map(NodeProcess::look).toList();
            equal = states.stream()
                    .allMatch(state -> state.sessions() == sessions
                            && state.root() == states.get(0).root());
            if (!equal && System.nanoTime() - began > PATIENCE.toNanos()) {
                throw new IllegalStateException(
                        "not within " + PATIENCE + ": " + sessions + " equal sessions in " + states);
            }
            pause();
        }
        return Duration.ofNanos(System.nanoTime() - began);
    }

    /** Waits until a node stands so; how long that took. Errors: {@link IllegalStateException} when it does not come about in time. */
    static Duration await(NodeProcess node, Predicate<NodeState> so) {
        long began = System.nanoTime();
        NodeState state = node.look();
        while (!so.test(state)) {
            if (System.nanoTime() - began > PATIENCE.toNanos()) {
                throw new IllegalStateException("not within " + PATIENCE + ": " + node.name() + " is at " + state);
            }
            pause();
            state = node.look();
        }
        return Duration.ofNanos(System.nanoTime() - began);
    }

    /** Asks a node until it gives that answer. */
    static void awaitAnswer(String expected, NodeProcess node, Object... question) {
        long began = System.nanoTime();
        String answer = node.ask(question);
        while (!answer.equals(expected)) {
            if (System.nanoTime() - began > PATIENCE.toNanos()) {
                throw new IllegalStateException("not within " + PATIENCE + ": " + node.name() + " answers " + answer
                        + " (expected: " + expected + ") to " + List.of(question));
            }
            pause();
            answer = node.ask(question);
        }
    }

    /** Nothing tells when a foreign process would answer otherwise: it is asked again, at distances that leave it its processor time. */
    private static void pause() {
        try {
            Thread.sleep(LOOK_AGAIN_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    @Override
    public void close() {
        nodes.forEach(NodeProcess::close);
        lan.close();
        try (Stream<Path> files = Files.walk(folder)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        } catch (IOException ignored) {
            // What cannot be deleted from a temporary folder does no harm.
        }
    }
}
