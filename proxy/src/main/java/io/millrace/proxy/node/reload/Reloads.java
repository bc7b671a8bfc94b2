package io.millrace.proxy.node.reload;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.thread.ThreadScope;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ConfigText;
import io.millrace.proxy.config.GuardConfig;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.LibraryVersions;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.client.Problems;
import io.millrace.proxy.control.report.GuardReport;
import io.millrace.proxy.control.report.GuardReport.GuardState;
import io.millrace.proxy.control.report.ReloadResult;
import io.millrace.proxy.control.report.ReloadResult.Outcome;
import io.millrace.proxy.control.report.ReloadStatus;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.node.Node;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way from a changed file to a running configuration, and back to the previous one. Whatever is wrong with the new
 * one, the old one keeps running, and the certificates that it names are read again all the same.
 *
 * <p>Threading: any thread but a worker. Holding this object's monitor delays every reload, revert and rollback;
 * nothing holds it for a guard window, and the methods that only report do not take it. Each reload is counted in
 * {@code millrace.reload} by its result; those that change nothing are logged here, the others by the node.
 */
public final class Reloads {
    private static final Logger LOG = LoggerFactory.getLogger(Reloads.class);

    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int SHORT_HASH = 12;

    /** How long a guard waits for another client before it takes a ban for a lockout. */
    private static final Duration LOCKOUT_PATIENCE = Duration.ofSeconds(5);

    /** The step that makes a configuration the running one. */
    @FunctionalInterface
    public interface Swap {
        /** Errors: any exception means that the old configuration keeps running; its message says why. */
        void to(Config next) throws Exception;
    }

    /** What a rollback returns to. */
    private record Previous(ConfigReader.Valid read, ReloadHost.Checkpoint checkpoint) {}

    /**
     * A failed reload.
     *
     * @param ofEdit whether the file differed from the active configuration, so that undoing the edit settles it
     */
    private record Refusal(boolean ofEdit, AtomicBoolean settled) {}

    private final Path file;
    private final FileHash fileHash;
    private final Swap swap;
    private final ReloadHost host;
    private final Map<Outcome, Counter> results = new EnumMap<>(Outcome.class);
    private final Map<GuardState, Counter> guards = new EnumMap<>(GuardState.class);
    private final Counter rollbacks;

    private volatile ConfigReader.Valid running;
    private volatile ReloadResult last;
    /** The last reload if it failed; else null. */
    private volatile Refusal refusal;
    /** Null before the first change, and after it was undone. */
    private volatile Previous previous;
    /** Null unless one is open. */
    private volatile GuardWindow window;
    /** Of the last change; null if that had no guard. */
    private volatile GuardReport guard;
    /** How and why the last change was undone; null if it was not, or the file was reloaded since. */
    private volatile String undone;

    /** Null without a file or a state directory; guarded by this object's monitor. */
    private UndoneReload undoneRecord;

    /** Of the last invalid configuration; guarded by this object's monitor. */
    private List<ConfigProblem> lastProblems = List.of();

    private volatile boolean heldForCluster;
    private volatile ConfigReader.Valid beforeRollout;

    /**
     * @param file null if the configuration has none
     * @param running what was read from {@code file} and runs
     * @param thread watches guard windows and reverts
     */
    public static Reloads of(
            Node node, Path file, ConfigReader.Valid running, Swap swap, ScheduledExecutorService thread) {
        Reloads reloads = new Reloads(file, running, swap, new NodeReloadHost(node, thread), node.meters());
        node.health().alsoTrackProblems(event -> reloads.isOpenProblem(event.kind()));
        return reloads;
    }

    Reloads(Path file, ConfigReader.Valid running, Swap swap, ReloadHost host, MeterRegistry meters) {
        this.file = file;
        this.fileHash = file == null ? null : new FileHash(file);
        this.running = running;
        this.swap = swap;
        this.host = host;
        for (Outcome outcome : Outcome.values()) {
            results.put(outcome, counter("millrace.reload", "Configuration reloads by result", outcome, meters));
        }
        for (GuardState end : EnumSet.complementOf(EnumSet.of(GuardState.WATCHING))) {
            guards.put(
                    end, counter("millrace.reload.guards", "Guarded reloads by how their window ended", end, meters));
        }
        rollbacks = Counter.builder("millrace.reload.rollbacks")
                .description("Returns to the previous configuration, by a guard or by hand")
                .register(meters);
        Gauge.builder("millrace.reload.file.differs", () -> fileDiffers() ? 1 : 0)
                .description("1 while the active configuration differs from the file")
                .register(meters);
    }

    private static Counter counter(String name, String meaning, Enum<?> result, MeterRegistry meters) {
        return Counter.builder(name)
                .description(meaning)
                .tag("result", Registration.label(result))
                .register(meters);
    }

    /** The last configuration that was swapped in. */
    public ConfigReader.Valid running() {
        return running;
    }

    /** What a rollback returns to; null for nothing. */
    public ConfigReader.Valid previousOrNull() {
        Previous kept = previous;
        return kept == null ? null : kept.read();
    }

    /**
     * Called once the node has started: an undone reload now outlasts the process, and that of an earlier process
     * continues or ends.
     */
    public synchronized void storeIn(StateDirectory directory, Inheritance inheritance) {
        undoneRecord = new UndoneReload(directory, inheritance);
        String reason = undoneRecord.reasonFor(running.text());
        if (reason != null && fileDiffers()) {
            undone = reason;
        } else {
            forgetUndone();
        }
    }

    private void forgetUndone() {
        undone = null;
        if (undoneRecord != null) {
            undoneRecord.forget();
        }
    }

    /** Called before the first reload. */
    void inheritPrevious(ConfigReader.Valid read, ReloadHost.Checkpoint checkpoint) {
        previous = new Previous(read, checkpoint);
    }

    /** What ran before this node's turn in the last reload of the cluster; null before that turn. */
    ConfigReader.Valid beforeRolloutOrNull() {
        return beforeRollout;
    }

    void beforeRollout(ConfigReader.Valid readOrNull) {
        beforeRollout = readOrNull;
    }

    /** What came of the last reload; null before the first. */
    public ReloadResult lastOrNull() {
        return last;
    }

    /** The guard of the last change; null if that had none. */
    public GuardReport guardOrNull() {
        return guard;
    }

    /** Whether a change may still be reverted: a guard window is open, or a reload of the cluster is under way. */
    public boolean guarding() {
        return window != null || heldForCluster;
    }

    /** It may read the file. */
    public ReloadStatus status() {
        ConfigReader.Valid before = previousOrNull();
        String earlier = before == null ? null : before.text().sha256();
        Refusal failed = refusal;
        boolean differs = fileDiffers();
        if (failed != null && failed.ofEdit() && !differs) {
            failed.settled().set(true);
        }
        boolean refused = failed != null && !failed.settled().get();
        return new ReloadStatus(running.text().sha256(), differs, refused, earlier, undone, guard, null);
    }

    private boolean fileDiffers() {
        return fileHash != null && fileHash.differsFrom(running.text());
    }

    /** An alert about a revert lasts until the file is fixed, and one about a failed revert until the next change. */
    private boolean isOpenProblem(Kind kind) {
        GuardReport latest = guard;
        return kind == Kind.RELOAD_REVERTED && undone != null && fileDiffers()
                || kind == Kind.RELOAD_REVERT_FAILED && latest != null && latest.state() == GuardState.REVERT_FAILED;
    }

    /** One reload, guarded if the configuration says so. It returns when the file is applied. */
    public ReloadResult reload() {
        return reload(null);
    }

    /** @param windowOrNull zero for no guard; null for what the configuration says */
    public synchronized ReloadResult reload(Duration windowOrNull) {
        return reload(readFile(), windowOrNull);
    }

    /** As {@link #reload()}, for a configuration from anywhere. A refusal is thrown, with the places of its problems. */
    public synchronized void reloadOrThrow(ConfigReader.Result read) throws ConfigChangeException {
        ReloadResult result = reload(read, null);
        if (result.outcome() == Outcome.INVALID) {
            throw new ConfigChangeException(lastProblems);
        } else if (result.outcome() != Outcome.OK) {
            throw new ConfigChangeException(String.join("; ", result.problems()));
        }
    }

    /** What the file says now; a problem if the node has no file. */
    public ConfigReader.Result readFile() {
        if (file != null) {
            return ConfigReader.rereadFile(file, running, host.newPacer());
        }
        ConfigProblem problem = new ConfigProblem(
                running.text().file(),
                0,
                0,
                "",
                "the node has no configuration file; only the program that started it can reload it, with a new text");
        return new ConfigReader.Invalid(List.of(problem));
    }

    private ReloadResult reload(ConfigReader.Result read, Duration windowOrNull) {
        if (heldForCluster) {
            return finish(fail("a reload of the cluster is under way (expected: its end, or ctl rollback)"));
        }
        return apply(read, windowOrNull);
    }

    /** While this is set, only {@link #reloadInTurn} reloads. */
    public synchronized void holdForCluster(boolean held) {
        heldForCluster = held;
    }

    /** As {@link #reload(Duration)}, for this node's turn in a reload of the cluster. */
    public synchronized ReloadResult reloadInTurn(Duration windowOrNull) {
        return apply(readFile(), windowOrNull);
    }

    private ReloadResult apply(ConfigReader.Result result, Duration windowOrNull) {
        return finish(
                result instanceof ConfigReader.Valid valid
                        ? swapTo(valid, windowOrNull)
                        : refuse(Problems.of((ConfigReader.Invalid) result)));
    }

    private ReloadResult finish(ReloadResult result) {
        last = result;
        refusal = result.outcome() == Outcome.OK ? null : new Refusal(fileDiffers(), new AtomicBoolean());
        results.get(result.outcome()).increment();
        if (result.outcome() != Outcome.OK) {
            host.rereadCertificates();
        }
        return result;
    }

    private ReloadResult swapTo(ConfigReader.Valid next, Duration windowOrNull) {
        next.warnings().forEach(warning -> LOG.warn("{}", warning));
        if (!host.serving() || next.text().sha256().equals(running.text().sha256())) {
            // Nothing to guard or undo. A certificate hook's SIGHUP must not replace the previous configuration.
            ReloadResult result = attempt(next, swap);
            if (result.outcome() == Outcome.OK) {
                forgetUndone();
            }
            return result;
        }
        // A change within a window shares its checkpoint and baseline, since the first change is not proven yet.
        GuardWindow open = window;
        Previous target = open == null ? new Previous(running, host.checkpoint()) : previous;
        Map<String, GuardBaseline> baselines = open == null ? host.baselines() : open.before();
        GuardConfig settings = guardOrNull(next.config(), windowOrNull);
        ReloadResult result = attempt(next, config -> {
            target.checkpoint().save(config);
            swap.to(config);
        });
        if (result.outcome() != Outcome.OK) {
            if (open == null) {
                target.checkpoint().discard();
            }
            return result;
        }
        if (open == null) {
            replacePrevious(target);
        }
        interrupt("another reload replaced the change");
        forgetUndone();
        if (settings == null) {
            guard = null;
        } else {
            watch(settings, baselines);
        }
        return result;
    }

    /** The running configuration counts too: a file that lost its {@code reload} section may have lost more. */
    private GuardConfig guardOrNull(Config next, Duration windowOrNull) {
        GuardConfig configured = Stream.of(
                        next.guard(), running.config().guard(), window == null ? null : window.settings())
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        if (windowOrNull == null) {
            return configured;
        }
        double errorRate = (configured == null ? GuardConfig.DEFAULT : configured).errorRate();
        return windowOrNull.isZero() ? null : new GuardConfig(windowOrNull, errorRate);
    }

    private void replacePrevious(Previous next) {
        if (previous != null) {
            previous.checkpoint().discard();
        }
        previous = next;
    }

    private void watch(GuardConfig settings, Map<String, GuardBaseline> baselines) {
        GuardWindow opened = new GuardWindow(
                Long.toHexString(Seeds.next()),
                settings,
                WallClock.source().instant(),
                host.nowNanos(),
                baselines,
                host.countFromNow(Collections.min(
                        List.of(LOCKOUT_PATIENCE, settings.window().dividedBy(2)))));
        window = opened;
        guard = opened.atStart();
        LOG.info("watching failures for {}", Words.lasting(settings.window().toMillis()));
        host.schedule(() -> look(opened), LOOK_NANOS);
    }

    private synchronized void look(GuardWindow watched) {
        if (window != watched) {
            return;
        }
        GuardReport verdict = watched.judge(host.nowNanos());
        if (!host.serving()) {
            interrupt("the node is stopping");
        } else if (verdict.state() == GuardState.WATCHING) {
            guard = verdict;
            host.schedule(() -> look(watched), LOOK_NANOS);
        } else if (verdict.state() == GuardState.KEPT) {
            LOG.info(
                    "the reload stays: {} of {} requests and connections failed",
                    verdict.failures(),
                    verdict.requests());
            close(verdict);
        } else {
            ReloadResult result = undo(Kind.RELOAD_REVERTED, verdict.detail());
            String problem = verdict.detail() + "; the revert failed: " + String.join("; ", result.problems());
            close(result.outcome() == Outcome.OK ? verdict : verdict.ended(GuardState.REVERT_FAILED, problem));
        }
    }

    private void interrupt(String why) {
        if (window != null) {
            close(guard.ended(GuardState.INTERRUPTED, why));
        }
    }

    private void close(GuardReport end) {
        guards.get(end.state()).increment();
        guard = end;
        window = null;
    }

    /**
     * Returns to the previous configuration, and ends an open guard window. The file is not touched.
     *
     * @param automatic whether a guard elsewhere asks for it, and not an operator
     */
    public synchronized ReloadResult rollBack(boolean automatic, String cause) {
        if (previous == null) {
            return result(Outcome.FAILED, List.of("there is no previous configuration"));
        }
        ReloadResult result = undo(automatic ? Kind.RELOAD_REVERTED : Kind.RELOAD_ROLLED_BACK, cause);
        if (result.outcome() == Outcome.OK && window != null) {
            interrupt(undone);
        } else if (result.outcome() == Outcome.OK) {
            guard = null;
        }
        return result;
    }

    private ReloadResult undo(Kind kind, String cause) {
        Previous target = previous;
        ConfigText rejected = running.text();
        String from = rejected.sha256().substring(0, SHORT_HASH);
        String to = target.read().text().sha256().substring(0, SHORT_HASH);
        ReloadResult result =
                attempt(target.read(), config -> target.checkpoint().restore(config, swap));
        if (result.outcome() == Outcome.OK) {
            replacePrevious(null);
            String reason = (kind == Kind.RELOAD_REVERTED ? "the reload was reverted, " : "rolled back ") + cause;
            if (undoneRecord != null) {
                undoneRecord.store(file, rejected, running.text(), reason);
            }
            undone = reason;
            rollbacks.increment();
            host.record(kind, from, to, cause);
        } else if (kind == Kind.RELOAD_REVERTED) {
            host.record(Kind.RELOAD_REVERT_FAILED, from, from, cause + "; " + String.join("; ", result.problems()));
        }
        return result;
    }

    private ReloadResult attempt(ConfigReader.Valid next, Swap step) {
        try {
            step.to(next.config());
            running = next;
            return result(Outcome.OK, List.of());
        } catch (ConfigChangeException refused) {
            return refused.problems().isEmpty() ? fail(refused.getMessage()) : refuse(refused.problems());
        } catch (HeapRoom.FullException full) {
            return fail("the configuration " + full.getMessage());
        } catch (RuntimeException | Error bug) {
            if (bug instanceof LinkageError wrongLibrary
                    && ThreadScope.current().embedded()) {
                LOG.warn("cannot link a class", wrongLibrary);
                return fail(LibraryVersions.read().explain(wrongLibrary));
            }
            LOG.error("reload failed by a bug in Millrace, the old configuration keeps running", bug);
            return result(Outcome.FAILED, List.of("a bug in Millrace, which the log tells more of"));
        } catch (Exception refused) {
            return fail(refused.getMessage());
        }
    }

    private ReloadResult refuse(List<ConfigProblem> problems) {
        lastProblems = problems;
        LOG.warn("reload refused, the old configuration keeps running; problems follow");
        problems.forEach(problem -> LOG.warn("{}", problem));
        return result(
                Outcome.INVALID, problems.stream().map(ConfigProblem::toString).toList());
    }

    private static ReloadResult fail(String why) {
        LOG.warn("reload failed, the old configuration keeps running: {}", why);
        return result(Outcome.FAILED, List.of(String.valueOf(why)));
    }

    private static ReloadResult result(Outcome outcome, List<String> problems) {
        return new ReloadResult(WallClock.source().instant(), outcome, problems);
    }
}
