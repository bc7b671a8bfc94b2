package io.millrace.bench.compare.events;

import io.millrace.bench.compare.Fleet;
import io.millrace.bench.compare.fixture.ServerCertificate;
import io.millrace.bench.compare.fixture.Template;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Proc;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The files, backends and processes of a run. The ports are fixed, because the network namespace is the run's own. */
@NullMarked
final class Rig implements AutoCloseable {
    static final String HOST = "shop.example.com";
    static final int PORT = 8443;
    static final int PRIMARY = 8001;
    static final int BACKUP = 8002;
    static final int TLS_OFFSET = 100;
    static final int PATIENCE_SECONDS = 300;

    private static final int ADMIN = 8404;
    private static final int MAX_LOG_BYTES = 1 << 20;

    private final Path tree;
    private final Path work;
    private final Path certificates;
    private final Fleet quietSites;
    private final int proxyCore;
    private final List<ProcessHandle> started = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    Rig(Path tree, Path work, int sites, int proxyCore) throws IOException {
        this.tree = tree;
        this.work = work;
        this.proxyCore = proxyCore;
        quietSites = new Fleet(sites - 1);
        certificates = work.resolve("sites-" + sites);
        if (!Files.exists(certificates)) {
            ServerCertificate.writeEach(certificates, quietSites.hosts());
        }
        if (!Files.exists(work.resolve("shop.pem"))) {
            ServerCertificate.writeRsa(work.resolve("shop.pem"), HOST);
        }
        var unused = timer.scheduleWithFixedDelay(this::truncateAccessLog, 0, 250, TimeUnit.MILLISECONDS);
    }

    /** Keeps the log small, so that the speed of the disk is no part of a result. */
    private void truncateAccessLog() {
        try (RandomAccessFile log = new RandomAccessFile(file("access.log").toFile(), "rw")) {
            if (log.length() > MAX_LOG_BYTES) {
                // Not to 0, after which ext4 writes a file out when it is closed.
                log.setLength(1);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    List<String> quietHosts() {
        return quietSites.hosts();
    }

    Path file(String name) {
        return work.resolve(name);
    }

    String read(String name) {
        return Proc.read(file(name).toString());
    }

    /** Fills a template of {@code bench/peers} into the file {@code name}. */
    Path fill(String template, String name, Map<String, ?> own) {
        Map<String, String> values = new HashMap<>();
        Map<String, Object> common = Map.of(
                "WORK",
                work,
                "SITES",
                certificates,
                "PORT",
                PORT,
                "ADMIN",
                ADMIN,
                "PRIMARY",
                PRIMARY,
                "BACKUP",
                BACKUP);
        common.forEach((word, value) -> values.put(word, String.valueOf(value)));
        own.forEach((word, value) -> values.put(word, String.valueOf(value)));
        return Template.fill(tree.resolve("bench/peers").resolve(template), values, quietSites.words(), file(name));
    }

    /** Starts a zone's backend on the core of the load, which this process runs on. */
    ProcessHandle startZone(int port) throws IOException {
        String name = "zone-" + port;
        Path file = fill(
                "events-backend.conf",
                name + ".conf",
                Map.of(
                        "NAME",
                        name,
                        "ZONE",
                        port,
                        "ZONE_TLS",
                        port + TLS_OFFSET,
                        "BODY",
                        "0123456789abcdef".repeat(128)));
        ProcessHandle zone = launch(name + ".log", List.of("nginx", "-c", file.toString()));
        await(zone, name + ".log", () -> read(name + ".pid").trim().equals(Long.toString(zone.pid())));
        return zone;
    }

    List<String> onProxyCore(List<String> command) {
        return Commands.pinned(proxyCore, command);
    }

    ProcessHandle launch(String log, List<String> command) throws IOException {
        return adopt(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(file(log).toFile()))
                .start()
                .toHandle());
    }

    /** Ends the process with the run, although it may not be a child. */
    ProcessHandle adopt(ProcessHandle process) {
        started.add(process);
        return process;
    }

    /** Saves a page of the proxy's admin port as the file {@code page}. */
    void fetch(String page) {
        Commands.output(
                PATIENCE_SECONDS,
                List.of(
                        "nice",
                        "curl",
                        "-qfsS",
                        "--noproxy",
                        "*",
                        "-o",
                        file(page).toString(),
                        "127.0.0.1:" + ADMIN + "/" + page));
    }

    boolean responds(String page) {
        try {
            fetch(page);
            return true;
        } catch (CannotCompare refused) {
            return false;
        }
    }

    /** Waits for a condition that {@code process} brings about. If it ends instead, the error has the end of its log. */
    void await(ProcessHandle process, String log, BooleanSupplier condition) {
        await("the process of " + log, () -> {
            if (hasEnded(process)) {
                throw new CannotCompare("the process of " + log + " has ended:\n"
                        + Commands.output(10, List.of("tail", file(log).toString())));
            }
            return condition.getAsBoolean();
        });
    }

    static void await(String what, BooleanSupplier condition) {
        long startNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS)) {
                throw new CannotCompare("waited " + PATIENCE_SECONDS + " s for " + what);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
        }
    }

    /** Also true for a zombie process. */
    static boolean hasEnded(ProcessHandle process) {
        String status = Proc.read("/proc/" + process.pid() + "/status");
        return !process.isAlive() || (status.contains("(zombie)") && status.contains("Threads:\t1\n"));
    }

    static void signal(String signal, ProcessHandle process) {
        Commands.output(10, List.of("sh", "-c", "kill -" + signal + " " + process.pid()));
    }

    /** Kills a process and then its children, which a master process would otherwise replace. */
    static void kill(ProcessHandle process) {
        if (process.isAlive()) {
            List<ProcessHandle> all =
                    Stream.concat(Stream.of(process), process.descendants()).toList();
            all.forEach(ProcessHandle::destroyForcibly);
            await("the end of process " + process.pid(), () -> all.stream().allMatch(Rig::hasEnded));
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        started.forEach(Rig::kill);
    }
}
