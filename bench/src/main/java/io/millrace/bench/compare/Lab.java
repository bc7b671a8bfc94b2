package io.millrace.bench.compare;

import io.millrace.bench.compare.fixture.OrdersJson;
import io.millrace.bench.compare.fixture.ServerCertificate;
import io.millrace.bench.compare.fixture.Template;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.CpuQuota;
import io.millrace.bench.compare.host.Jvm;
import io.millrace.bench.compare.host.Ports;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The place where everything runs: settings, processors, ports, a folder for what the servers write, and the backend.
 *
 * <p>Threading: the main thread. Ownership: closing it ends every server that was started in it and deletes the folder.
 */
final class Lab implements AutoCloseable {
    private static final int LOCK_OFFSET = 2;
    private static final int PRODUCTION_OFFSET = 3;
    private static final int FLEET_OFFSET = 4;
    private static final int DOORS_OFFSET = 10;

    /** The files that the backend serves, by name and size: those that the targets name. */
    private static final Map<String, Integer> FILES =
            Map.of("8k", 8192, "64k", 65_536, "1m", 1_048_576, "10m", 10_485_760);

    private static final long START_SECONDS = 30;

    /** How long a port of a server that has ended may still be in use: what its kernel needs to put its sockets away. */
    private static final long LEAVE_MILLIS = 5000;

    private final Settings settings;
    private final Path tree;
    private final int firstPort;
    private final ServerSocket lock;
    private final Path work;
    private final List<Server> started = new ArrayList<>();
    private final Map<String, Integer> firstPorts = new HashMap<>();
    private final Map<String, Jvm> jvms = new LinkedHashMap<>();
    private Cores cores;
    private volatile CpuQuota quotaOrNull;
    private Fleet lastFleet = Fleet.SITES;

    /**
     * @param tree the folder that holds {@code bench/peers}
     * @param proxyCore the processor that the proxies have for themselves
     * @param loadCore the processor of load generator and backend
     * @param firstPort the first of the ports that are used: ten, and one for each door of each contender
     */
    Lab(Settings settings, Path tree, int proxyCore, int loadCore, int firstPort) {
        this.settings = settings;
        this.tree = tree;
        this.cores = new Cores(List.of(proxyCore), List.of(loadCore));
        this.firstPort = firstPort;
        this.lock = lock(firstPort + LOCK_OFFSET);
        this.work = newFolder();
        ServerCertificate.write(work);
    }

    /**
     * A port that two comparisons cannot have at the same time.
     *
     * <p>Why: most servers would share their ports without a word, and each comparison would measure those of the other.
     */
    private static ServerSocket lock(int port) {
        Ports.awaitFree(port, "this comparison, one at a time", 0);
        return Ports.hold(port);
    }

    /** A folder that the workers of nginx, which are not root, can read as well. */
    private static Path newFolder() {
        try {
            Path folder = Files.createTempDirectory("millrace-compare-");
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
            return folder;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Settings settings() {
        return settings;
    }

    Path tree() {
        return tree;
    }

    int backendPort() {
        return firstPort;
    }

    /** The port of the eight endpoints of the production workload, on 127.0.0.1 to 127.0.0.8. */
    private int productionPort() {
        return firstPort + PRODUCTION_OFFSET;
    }

    int loadCore() {
        return cores.load().get(0);
    }

    Cores cores() {
        return cores;
    }

    /** Applies to the servers that start from now on. */
    void use(Cores next) {
        cores = next;
    }

    /** The cgroup of the peak studies, created at the first call. */
    CpuQuota quota() {
        if (quotaOrNull == null) {
            quotaOrNull = CpuQuota.create(settings.quotaPercent());
        }
        return quotaOrNull;
    }

    /** A file in the folder of this run. */
    Path file(String name) {
        return work.resolve(name);
    }

    /** Starts the backend that answers: a few bytes at /, and files. */
    Server startBackend() {
        Path files = file("files");
        FILES.forEach((name, bytes) -> write(files, name, random(bytes)));
        write(files, "orders.json", OrdersJson.text().getBytes(StandardCharsets.UTF_8));
        Path configuration = fill(
                "backend.conf",
                "backend",
                backendPort(),
                List.of(),
                Map.of(
                        "PRODUCTION_BACKEND",
                        Integer.toString(productionPort()),
                        "BODY",
                        "0123456789abcdef".repeat(128)));
        List<String> command = List.of("nginx", "-c", configuration.toString());
        return launch("backend", cores.load(), command, Map.of(), Map.of(Door.HTTP, backendPort()))
                .awaitOpen(START_SECONDS);
    }

    /** Starts the backend of a fleet. Its port on 127.0.0.1 has the status page. */
    Server startFleet(Fleet fleet) {
        lastFleet = fleet;
        int port = firstPort + FLEET_OFFSET;
        Path configuration = fill("fleet.conf", "fleet", port, fleet.words(), Map.of());
        List<String> command = List.of("nginx", "-c", configuration.toString());
        return launch("fleet", cores.load(), command, Map.of(), Map.of(Door.HTTP, port))
                .awaitOpen(START_SECONDS);
    }

    private static byte[] random(int bytes) {
        byte[] content = new byte[bytes];
        new Random(bytes).nextBytes(content);
        return content;
    }

    private static void write(Path folder, String name, byte[] content) {
        try {
            Files.createDirectories(folder);
            Files.write(folder.resolve(name), content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fills the template of {@code bench/peers} that configures {@code group} for one contender, with what only that one has. */
    Path fill(Door.Group group, String suffix, String contender, int backendPort, Map<String, String> own) {
        Map<String, String> values = new HashMap<>(own);
        values.put("IF_HTTP3", Template.onlyIf(group == Door.Group.HTTP3));
        values.put("IF_TCP_CHECKS", Template.onlyIf(group == Door.Group.TCP_CHECKS));
        values.put("IF_HTTP_CHECKS", Template.onlyIf(group == Door.Group.HTTP_CHECKS));
        // For templates whose variants differ in their only door.
        ports(contender, Door.select(Set.of(Door.values()), group))
                .values()
                .forEach(port -> values.putIfAbsent("PORT", port.toString()));
        values.put("IF_DEFAULTS", Template.onlyIf(group == Door.Group.GOODPUT || group == Door.Group.RECOVERY));
        values.put(
                "IF_TUNED", Template.onlyIf(group == Door.Group.GOODPUT_TUNED || group == Door.Group.RECOVERY_TUNED));
        // There are as many sites as their backend has endpoints.
        Fleet fleet = group == Door.Group.SITES ? lastFleet : Fleet.of(group);
        values.put("SIZE", Integer.toString(fleet.size()));
        return fill(group.template(suffix), contender, backendPort, fleet.words(), values);
    }

    private Path fill(
            String template,
            String contender,
            int backendPort,
            List<Map<String, String>> items,
            Map<String, String> own) {
        boolean accessLog = settings.accessLogs();
        Map<String, String> values = new HashMap<>(own);
        ports(contender, Set.of(Door.values())).forEach((door, port) -> values.put(door.name(), port.toString()));
        values.put("BACKEND", Integer.toString(backendPort));
        values.put("WORKERS", Integer.toString(cores.proxy().size()));
        values.put("BACKEND_WORKERS", Integer.toString(cores.load().size()));
        values.put("NAME", contender);
        values.put("WORK", work.toString());
        values.put("FILES", file("files").toString());
        values.put("IF_LOGS", Template.onlyIf(accessLog));
        values.put("LOG", accessLog ? "log stdout format raw local0\n  option httplog" : "no log");
        values.put("ACCESS_LOG", accessLog ? file(contender + "-access.log") + " combined buffer=64k" : "off");
        values.put("STREAM_LOG", accessLog ? file(contender + "-stream.log") + " relay buffer=64k" : "off");
        values.put(
                "MILLRACE_LOG",
                accessLog
                        ? "access-log: { to: " + file(contender + "-access.log") + ", format: clf }"
                        : "# no access log");
        return Template.fill(
                tree.resolve("bench/peers").resolve(template), values, items, file(contender + "-" + template));
    }

    /** The ports of a contender's doors; a contender keeps them for the whole comparison. */
    Map<Door, Integer> ports(String contender, Set<Door> doors) {
        Integer known = firstPorts.get(contender);
        int first = known != null ? known : firstPort + DOORS_OFFSET + firstPorts.size() * Door.values().length;
        firstPorts.put(contender, first);
        Map<Door, Integer> ports = new EnumMap<>(Door.class);
        doors.forEach(door -> ports.put(door, first + door.ordinal()));
        return ports;
    }

    /** Starts a contender for minimal requests and waits until it listens. */
    Server start(Contender contender, int backendPort, String jvmOptions) {
        return awaitReady(contender, contender.start(this, Door.Group.MINIMAL, backendPort, jvmOptions));
    }

    /** Starts a contender before the backend of {@code group} and waits until it listens. HTTP/3 has a TCP port as well. */
    Server start(Contender contender, Door.Group group) {
        return start(contender, group, backendPort(group));
    }

    Server start(Contender contender, Door.Group group, int backendPort) {
        return awaitReady(contender, contender.start(this, group, backendPort, ""));
    }

    private int backendPort(Door.Group group) {
        return switch (group) {
            case MINIMAL, CONTENT -> backendPort();
            case PRODUCTION, HTTP3 -> productionPort();
            case TCP_CHECKS, HTTP_CHECKS, SITES -> firstPort + FLEET_OFFSET;
            case GOODPUT, GOODPUT_TUNED, RECOVERY, RECOVERY_TUNED ->
                throw new IllegalArgumentException(group + " has no shared backend");
        };
    }

    /** Empties the access logs of a contender, which would otherwise grow by gigabytes and be written to disk during the runs of others. */
    void discardLogs(Contender contender) {
        for (String suffix : List.of(".log", "-access.log", "-stream.log")) {
            try (RandomAccessFile log =
                    new RandomAccessFile(file(contender.name() + suffix).toFile(), "rw")) {
                log.setLength(0);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private Server awaitReady(Contender contender, Server server) {
        try {
            server.awaitOpen(START_SECONDS);
            noteReady(contender, server);
            return server;
        } catch (CannotCompare silent) {
            server.close();
            throw silent;
        }
    }

    /** Starts the process of a proxy on its processor; it need not listen yet. */
    Server launchProxy(String name, List<String> command, Map<String, String> environment, Set<Door> doors) {
        return launch(name, cores.proxy(), command, environment, ports(name, doors));
    }

    Server launch(
            String name,
            List<Integer> pinnedTo,
            List<String> command,
            Map<String, String> environment,
            Map<Door, Integer> ports) {
        ports.values().forEach(port -> Ports.awaitFree(port, name, LEAVE_MILLIS));
        ProcessBuilder builder = new ProcessBuilder(Commands.pinned(pinnedTo, command));
        builder.environment().putAll(environment);
        Path log = file(name + ".log");
        Server server = new Server(name, Server.start(builder, log), ports, log);
        started.add(server);
        return server;
    }

    /** Notes with which java and which flags a contender runs. */
    void noteReady(Contender contender, Server server) {
        if (contender.runsOnJvm()) {
            jvms.put(contender.name(), Jvm.of(server.pid()));
        }
    }

    /** The java and the flags of a contender that has run, null for one without. */
    Jvm jvmOrNull(Contender contender) {
        return jvms.get(contender.name());
    }

    /** Synchronized, because a signal makes both the shutdown hook and the main thread call it. */
    @Override
    public synchronized void close() {
        started.forEach(Server::close);
        try (lock;
                Stream<Path> files = Files.walk(work)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        } catch (IOException ignored) {
            // What cannot be deleted from a temporary folder does no harm.
        }
        if (quotaOrNull != null) {
            quotaOrNull.close();
        }
    }
}
