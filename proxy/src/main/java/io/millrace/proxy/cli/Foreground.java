package io.millrace.proxy.cli;

import io.millrace.healthcheck.http.EnvironmentProxy;
import io.millrace.proxy.cli.upgrade.ThreadPriority;
import io.millrace.proxy.cli.upgrade.Upgrades;
import io.millrace.proxy.cli.warmup.FirstRequests;
import io.millrace.proxy.cli.warmup.WarmUp;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.control.client.ConfigFile;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.FatalError;
import io.millrace.proxy.control.decision.DecisionUpgrade;
import io.millrace.proxy.control.report.ReloadStatus;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.EphemeralPorts;
import io.millrace.proxy.net.socket.SystemdNotifier;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.node.Versions;
import io.millrace.proxy.node.admin.RunningNode;
import io.millrace.proxy.node.reload.Reloads;
import io.millrace.proxy.node.reload.UndoneReload;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node in the foreground of the process: runs a file until a signal ends it, and reads it again when a signal says so.
 *
 * <p>Why: apart from the commands, since the library makes an object of every command, and the log would start for each.
 */
final class Foreground {
    private static final Logger LOG = LoggerFactory.getLogger(Foreground.class);

    private static final int EXCHANGES = Integer.getInteger("millrace.rehearsal.exchanges", 1_000);
    private static final long REHEARSAL_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

    /** No client waits for a successor, and it gets the full load at once. */
    private static final int SUCCESSOR_WARM_UP_FACTOR = 7;

    /** Otherwise the first HTTP/2 client would stall the moved connections of its worker while classes load. */
    private static final int SUCCESSOR_HTTP2_REQUESTS = 100;

    /** Why a constant: so that a training makes it too, which spares a start of the process from doing so. */
    private static final Consumer<Orders> NOBODY = orders -> {};

    private Foreground() {}

    /**
     * Runs {@code file} until a signal or an upgrade ends it.
     *
     * @param arguments those of this process, for its successor
     */
    static int run(Path file, List<String> arguments, PrintWriter err) throws InterruptedException {
        return run(file, arguments, System.getenv(), err, NOBODY);
    }

    /** @param started called when the node takes connections, with what ends it */
    static int run(
            Path file,
            List<String> arguments,
            Map<String, String> environment,
            PrintWriter err,
            Consumer<Orders> started)
            throws InterruptedException {
        try (Upgrades upgrades = new Upgrades(file, arguments, environment)) {
            StringWriter failure = new StringWriter();
            PrintWriter failures = new PrintWriter(failure);
            DefaultStateDirectory state = new DefaultStateDirectory(file, environment);
            ConfigReader.Result onDisk = ConfigFile.applyLog(ConfigReader.readFile(file));
            ConfigReader.Result chosen = UndoneReload.choose(file, onDisk, state.pathOrNull());
            ConfigReader.Valid read = ConfigFile.validOrNull(ConfigFile.applyLog(chosen), failures);
            int exitCode = read == null ? ExitCode.MISUSED : run(file, read, failures, started, upgrades, state);
            if (exitCode != ExitCode.FINE && !chosen.equals(onDisk)) {
                FatalError.print(
                        "this concerns the stored configuration, which replaces " + file + " because that was undone;"
                                + " remove the cause, or touch the file to start with it",
                        failures);
            }
            // A needless flush would repeat a log line that once met a full disk.
            if (!failure.toString().isEmpty()) {
                err.print(failure);
                err.flush();
            }
            if (exitCode != ExitCode.FINE) {
                upgrades.fail(exitCode, failure.toString());
            }
            return exitCode;
        }
    }

    /**
     * Runs what was read from {@code file}, and blocks until it has stopped.
     *
     * <p>Errors: a node that cannot start is explained on {@code err}.
     *
     * @param file null if the configuration has none; SIGHUP then does nothing
     * @param started called when the node takes connections, with what ends it
     * @return the exit code
     */
    static int run(Path file, ConfigReader.Valid read, PrintWriter err, Consumer<Orders> started)
            throws InterruptedException {
        return run(file, read, err, started, null, null);
    }

    /**
     * @param upgrades null for a node that cannot be upgraded
     * @param state null for a node without a default state directory
     */
    private static int run(
            Path file,
            ConfigReader.Valid read,
            PrintWriter err,
            Consumer<Orders> started,
            Upgrades upgrades,
            DefaultStateDirectory state)
            throws InterruptedException {
        try {
            LOG.info("{}; {}", String.join(", ", Versions.lines()), read.text().file());
            read.warnings().forEach(warning -> LOG.warn("{}", warning));
            EnvironmentProxy.problems().forEach(problem -> LOG.warn("{}", problem));
            Orders orders = new Orders();
            Signals.obey(orders, Foreground::leaveAtOnce);
            try (WarmUp warmUp = new WarmUp(read.config(), EXCHANGES > 0, orders.stopAsked())) {
                if (upgrades == null || !upgrades.warmUp(warmUp, read.config())) {
                    rehearse(read.config(), upgrades != null && upgrades.isSuccessor());
                }
                run(file, read, orders, started, upgrades, state, warmUp);
            }
            return ExitCode.FINE;
        } catch (IOException lost) {
            ProcessLog.flush();
            FatalError.print("cannot take over from the old process: " + lost.getMessage(), err);
            return ExitCode.FAILED;
        } catch (NodeStartException refused) {
            ProcessLog.flush();
            if (!refused.problems().isEmpty()) {
                ConfigFile.print(refused.problems(), err);
                return ExitCode.MISUSED;
            }
            FatalError.print("cannot start: " + refused.getMessage(), err);
            return ExitCode.FAILED;
        } finally {
            ProcessLog.flush();
        }
    }

    private static void run(
            Path file,
            ConfigReader.Valid read,
            Orders orders,
            Consumer<Orders> started,
            Upgrades upgrades,
            DefaultStateDirectory state,
            WarmUp warmUp)
            throws NodeStartException, IOException, InterruptedException {
        Inheritance inheritance = upgrades == null ? Inheritance.none() : upgrades.inherit(read.text());
        StateDirectory directory = state == null
                ? null
                : state.open(read.config().node(), DecisionUpgrade.inheritedDirectory(inheritance));
        List<?> supplied = Stream.of(warmUp, directory, state == null ? null : state.missing())
                .filter(Objects::nonNull)
                .toList();
        try (RunningNode running = RunningNode.start(file, read, inheritance, supplied)) {
            started.accept(orders);
            warmUp.follow(running.node());
            if (upgrades != null) {
                upgrades.begin(running.node(), running.admin(), orders::askUpgrade, orders.stopAsked());
                if (upgrades.isSuccessor()) {
                    catchUp(orders, running.reloads());
                }
            }
            // Reloads and scrapes of a large node give the compiler work for minutes, which no pacer can hold back.
            Workers workers = running.node().context().workers();
            var unused = workers.contended().thenRunAsync(() -> ThreadPriority.lowerOptimizer(workers));
            HeapTrimmer trimmer = new HeapTrimmer(running.node());
            try (trimmer) {
                obey(orders, running, file != null, upgrades, warmUp);
            }
        }
    }

    /** While a successor started, reloads and log rotations went to its predecessor. */
    private static void catchUp(Orders orders, Reloads reloads) {
        orders.askReopenLogs();
        ReloadStatus status = reloads.status();
        if (status.fileDiffers() && status.undone() == null) {
            orders.askReload();
        }
    }

    /** Why: so that the first clients do not wait for what the JVM does the first time. docs/internals/decisions/0014-quick-start.md */
    private static void rehearse(Config config, boolean successor) {
        int factor = successor ? SUCCESSOR_WARM_UP_FACTOR : 1;
        boolean http2 = successor
                && config.listeners().stream()
                        .anyMatch(listener ->
                                listener.http2() != null && listener.http2().enabled());
        int exchanges = factor * EXCHANGES;
        if (exchanges <= 0 || config.listeners().isEmpty() || (!successor && bindsEphemeralRange(config))) {
            return;
        }
        long beganNanos = NanoClock.now();
        try {
            int done = LogSetup.silently(
                    () -> new FirstRequests(config.node().transport(), false, exchanges, factor * REHEARSAL_NANOS)
                            .run(http2 ? SUCCESSOR_HTTP2_REQUESTS : 0));
            LOG.info(
                    "warmed up by {} exchanges with itself in {} ms", done, (NanoClock.now() - beganNanos) / 1_000_000);
        } catch (IOException failed) {
            LOG.info("not warmed up, the first requests take longer: {}", failed.getMessage());
        }
    }

    /** The sample connections would stay in TIME_WAIT for a minute, and their ports could not be bound. */
    private static boolean bindsEphemeralRange(Config config) {
        return config.listeners().stream()
                .filter(listener -> listener.protocol() != Protocol.UDP)
                .flatMap(listener -> listener.ranges().stream())
                .anyMatch(range -> EphemeralPorts.unreserved().stream().anyMatch(range::contains));
    }

    /** Why no failure ends this before a stop: the workers would serve on, and no signal would reach them. */
    private static void obey(Orders orders, RunningNode running, boolean hasFile, Upgrades upgrades, WarmUp warmUp)
            throws InterruptedException {
        Node node = running.node();
        Reloads reloads = running.reloads();
        TrafficFirst trafficFirst = new TrafficFirst(reloads.running().config().node());
        trafficFirst.onConfig(reloads.running().config());
        SystemdNotifier systemd = new SystemdNotifier(System.getenv("NOTIFY_SOCKET"));
        systemd.ready();
        for (Orders.Order order = orders.await(); order != Orders.Order.STOP; order = orders.await()) {
            try {
                if (order == Orders.Order.RELOAD && !hasFile) {
                    LOG.info("SIGHUP ignored: there is no configuration file to reload");
                } else if (order == Orders.Order.RELOAD) {
                    reloads.reload();
                    trafficFirst.onConfig(reloads.running().config());
                } else if (order == Orders.Order.REOPEN_LOGS) {
                    node.reopenLogs();
                } else {
                    warmUp.suspend();
                    if (upgrades.handOver(node, reloads, systemd)) {
                        node.stop(Duration.ZERO);
                        return;
                    }
                    warmUp.follow(node);
                }
            } catch (RuntimeException | Error bug) {
                LOG.error("{} failed by a bug in Millrace, which serves on", order, bug);
            }
        }
        if (upgrades != null) {
            upgrades.close();
        }
        systemd.stopping(node.handover().longest());
        running.shutDown();
    }

    private static void leaveAtOnce() {
        ProcessLog.flush();
        Runtime.getRuntime().halt(ExitCode.FAILED);
    }
}
