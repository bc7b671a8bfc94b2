package io.millrace.bench.compare.events;

import io.millrace.bench.compare.CurrentPeers;
import io.millrace.bench.compare.H2load;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Machine;
import io.millrace.bench.compare.host.OwnNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Runs a {@link Trial} for each contender, in a network namespace with no route out. */
@NullMarked
@Command(
        name = "events",
        description =
                "Measures latency during takeovers, bursts, reloads and upgrades, beside HAProxy and nginx. Needs root.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
public final class EventsStudy implements Callable<Integer> {
    private static final int MAX_SITES = 10_000;
    private static final int MAX_RELOADS = 200;
    private static final int MAX_RATE = 1_000_000;

    /** The names are those of the command line. */
    private enum Program {
        millrace,
        haproxy,
        nginx
    }

    @Option(names = "--events", split = ",", paramLabel = "NAME", description = "What to measure or report.")
    private Set<Event> events = EnumSet.allOf(Event.class);

    @Option(names = "--contenders", split = ",", paramLabel = "NAME", description = "Who takes part.")
    private List<Program> contenders = List.of(Program.values());

    @Option(names = "--sites", description = "Sites, each with a certificate, five routes and a pool.")
    private int sites = 1;

    @Option(names = "--rate", description = "Requests a second; 0 for --percent of HAProxy's peak.")
    private int rate;

    @Option(names = "--percent", description = "The load without --rate, as a share of HAProxy's peak.")
    private int percent = 50;

    @Option(names = "--reloads", description = "Reloads in the event of that name.")
    private int reloads = 3;

    @Option(names = "--reload-gap", paramLabel = "MS", description = "Milliseconds between two reloads.")
    private int reloadGapMillis = 1000;

    @Option(
            names = "--warmup",
            description = "Seconds of load on Millrace before any event but the takeover. Peers get a tenth.")
    private int warmUpSeconds = 15;

    @Option(
            names = "--standby",
            arity = "1",
            paramLabel = "true|false",
            description = "Whether Millrace has node.warm-up: on.")
    private boolean standby = true;

    @Option(names = "--millrace", paramLabel = "TREE", description = "Another built tree, in place of this one.")
    private @Nullable Path otherTree;

    @Option(
            names = "--keep",
            paramLabel = "DIRECTORY",
            description = "Keeps configurations and logs there, and reuses its certificates.")
    private @Nullable Path keep;

    @Option(
            names = "--results",
            paramLabel = "FILE",
            description = "The file to append to; bench/results/events-TIME.jsonl otherwise.")
    private @Nullable Path results;

    @Option(names = "--from", paramLabel = "FILE", description = "Measure nothing; report this file; may be repeated.")
    private List<Path> from = new ArrayList<>();

    @Option(
            names = "--picture",
            paramLabel = "FILE",
            description = "Where the chart goes; beside the results otherwise.")
    private @Nullable Path picture;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (sites < 1 || sites > MAX_SITES || rate < 0 || rate > MAX_RATE || warmUpSeconds < 0) {
            throw new CannotCompare("expected: --sites from 1 to " + MAX_SITES + ", --rate from 0 to " + MAX_RATE
                    + " and --warmup of at least 0");
        }
        if (reloads < 1 || reloads > MAX_RELOADS) {
            throw new CannotCompare("--reloads: " + reloads + " (expected: 1 to " + MAX_RELOADS + ")");
        }
        if (percent < 1 || percent > 100) {
            throw new CannotCompare("--percent: " + percent + " (expected: 1 to 100)");
        }
        if (from.isEmpty() && !OwnNetwork.isEntered()) {
            return OwnNetwork.rerun(
                    spec,
                    "-Xms256m",
                    "-XX:+AlwaysPreTouch",
                    "-Xmx512m",
                    "-Xmn32m",
                    "-XX:MaxTenuringThreshold=0",
                    "-XX:MetaspaceSize=128m",
                    "-XX:+PerfDisableSharedMem",
                    "-Dio.netty.machineId=02:00:00:00:00:01",
                    "-Dio.netty.leakDetection.level=disabled");
        }
        List<Path> files = from.isEmpty() ? List.of(measure()) : from;
        EventsReport report = new EventsReport(files.stream()
                .flatMap(file -> Result.read(file).stream())
                .filter(result -> events.contains(result.event()))
                .toList());
        Path chart = Files.writeString(picture != null ? picture : Path.of(files.get(0) + ".svg"), report.svg());
        spec.commandLine().getOut().println(report.text() + "\nresults: " + files.get(0) + "\npicture: " + chart);
        return 0;
    }

    /** Returns the file with the results. */
    private Path measure() throws IOException {
        Path tree = spec.parent().findOption("--tree").<Path>getValue().toAbsolutePath();
        int proxyCore = spec.parent().findOption("--proxy-core").getValue();
        int loadCore = spec.parent().findOption("--load-core").getValue();
        Path file = results != null
                ? results
                : tree.resolve("bench/results/events-" + Instant.now().getEpochSecond() + ".jsonl");
        Files.createDirectories(file.toAbsolutePath().getParent());
        String machine = Machine.here().toString();
        Commands.output(10, List.of("ip", "link", "set", "lo", "up"));
        Rig rig = newRig(tree, proxyCore);
        List<Subject> subjects = new ArrayList<>();
        for (Program program : contenders) {
            subjects.add(subject(program, rig, tree));
        }
        Commands.output(
                10,
                List.of(
                        "taskset",
                        "-acp",
                        Integer.toString(loadCore),
                        Long.toString(ProcessHandle.current().pid())));
        try (rig;
                Clients clients = new Clients()) {
            rig.startZone(Rig.BACKUP);
            clients.warmUp(Rig.BACKUP + Rig.TLS_OFFSET);
            int perSecond = rate > 0 ? rate : shareOfPeak(rig, subject(Program.haproxy, rig, tree), loadCore);
            for (Subject subject : subjects) {
                Result.Setting setting = new Result.Setting(subject.version(), sites, perSecond, machine);
                try (Trial trial = new Trial(rig, clients, subject, setting, reloads, reloadGapMillis)) {
                    trial.run(
                            events,
                            subject instanceof MillraceSubject ? warmUpSeconds : warmUpSeconds / 10,
                            result -> record(result, file));
                }
            }
        }
        return file;
    }

    private Rig newRig(Path tree, int proxyCore) throws IOException {
        Path work = keep != null
                ? Files.createDirectories(keep.toAbsolutePath())
                : Files.createTempDirectory("millrace-events-");
        Rig rig = new Rig(tree, work, sites, proxyCore);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            rig.close();
            Commands.output(60, List.of("rm", "-rf", (keep == null ? work : rig.file("access.log")).toString()));
        }));
        return rig;
    }

    private Subject subject(Program program, Rig rig, Path tree) throws IOException {
        return switch (program) {
            case millrace ->
                MillraceSubject.prepare(rig, otherTree != null ? otherTree.toAbsolutePath() : tree, standby);
            case haproxy -> new HaproxySubject(rig, CurrentPeers.ofThisUser().installed("haproxy-current"));
            case nginx -> new NginxSubject(rig, CurrentPeers.ofThisUser().installed("nginx-current"));
        };
    }

    private int shareOfPeak(Rig rig, Subject haproxy, int loadCore) throws IOException {
        ProcessHandle primary = rig.startZone(Rig.PRIMARY);
        ProcessHandle proxy = haproxy.start(haproxy.configure("proxy.conf", 0));
        long peak = new H2load(List.of(loadCore)).httpsPeak(Rig.PORT, 5);
        Rig.kill(proxy);
        Rig.kill(primary);
        return (int) Math.max(1, Math.round(peak * percent / 10_000.0)) * 100;
    }

    private void record(Result result, Path file) {
        result.appendTo(file);
        spec.commandLine()
                .getErr()
                .printf(
                        Locale.ROOT,
                        "%s, %s: %d late, %d lost, longest wait %.0f ms; late in each second: %s%n",
                        result.setting().proxy(),
                        result.event(),
                        result.late(),
                        result.lost(),
                        result.longestMillis(),
                        Arrays.toString(result.lateEachSecond()));
    }
}
