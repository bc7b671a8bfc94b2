package io.millrace.bench.compare;

import io.millrace.bench.compare.events.EventsStudy;
import io.millrace.bench.compare.forwarding.ForwardingStudy;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.interfaces.InterfacesStudy;
import io.millrace.bench.compare.kubernetes.KubernetesStudy;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code bench/compare}: measures Millrace beside its peers and reports what came out.
 *
 * <p>Errors: exit code 0 = measured, 1 = something is missing or did not start, 2 = wrong command line.
 */
@Command(
        name = "bench/compare",
        description = "Measures Millrace beside its peers, in turns on one machine, and prints a table.",
        subcommands = {ForwardingStudy.class, KubernetesStudy.class, EventsStudy.class, InterfacesStudy.class},
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
public final class CompareMain implements Callable<Integer> {
    private static final String CONTENDERS =
            "millrace, previous, copier, haproxy, nginx, current, haproxy-current, nginx-current, nginx-h3";

    @Option(
            names = "--studies",
            split = ",",
            paramLabel = "NAME",
            description = "What to measure or report; --list shows all. Sets: production, production-latency, content,"
                    + " minimal, peak, goodput, recovery.")
    private List<String> studies = Studies.names();

    @Option(
            names = "--contenders",
            split = ",",
            paramLabel = "NAME",
            description =
                    "Who takes part: " + CONTENDERS + ". \"current\" is all that bench/install-peers.sh has installed.")
    private List<String> contenders = List.of("millrace", "previous", "copier", "haproxy", "nginx", "current");

    @Mixin
    private final MillraceOptions millraces = new MillraceOptions();

    @Mixin
    private final PeerOptions peers = new PeerOptions();

    @Mixin
    private final SettingsOptions settings = new SettingsOptions();

    @Mixin
    private final LabOptions place = new LabOptions();

    @Option(
            names = "--from",
            paramLabel = "FILE",
            description = "Measure nothing; report the runs of this file; may be repeated.")
    private List<Path> from = new ArrayList<>();

    @Option(
            names = "--results",
            paramLabel = "FILE",
            description = "Where the runs go; bench/results/DATE.jsonl otherwise.")
    private Path results;

    @Option(
            names = "--picture",
            paramLabel = "FILE",
            description = "Where the picture goes; beside the results otherwise.")
    private Path picture;

    @Option(names = "--list", description = "Lists the studies.")
    private boolean list;

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec;

    /** The process: measures, reports and leaves with its exit code. */
    public static void main(String[] args) {
        System.exit(execute(new PrintWriter(System.out, true), new PrintWriter(System.err, true), args));
    }

    /** The exit code of a command line whose output goes to {@code out} and {@code err}. */
    static int execute(PrintWriter out, PrintWriter err, String... args) {
        return new CommandLine(new CompareMain())
                .setOut(out)
                .setErr(err)
                .setExecutionExceptionHandler((failure, command, parsed) -> explain(failure, err))
                .execute(args);
    }

    private static int explain(Exception failure, PrintWriter err) throws Exception {
        if (!(failure instanceof CannotCompare || failure instanceof UncheckedIOException)) {
            throw failure;
        }
        String cause =
                failure.getCause() == null ? "" : ": " + failure.getCause().getMessage();
        err.println("compare: " + failure.getMessage() + cause);
        return CommandLine.ExitCode.SOFTWARE;
    }

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        if (list) {
            Studies.all().forEach(study -> out.println(study.name() + ": " + study.title()));
            return CommandLine.ExitCode.OK;
        }
        Path file = !from.isEmpty() ? from.get(0) : results != null ? results : newFile();
        List<Run> runs = from.isEmpty() ? measure(new ResultFile(file)) : stored();
        report(out, runs, file);
        return CommandLine.ExitCode.OK;
    }

    private List<Run> stored() {
        List<String> wanted = Studies.named(studies).stream().map(Study::name).toList();
        List<Run> runs = from.stream()
                .flatMap(file -> new ResultFile(file).read().stream())
                .filter(run -> wanted.contains(run.study()))
                .toList();
        if (runs.isEmpty()) {
            throw new CannotCompare("--from: no run of these studies in " + from);
        }
        return runs;
    }

    private Path newFile() {
        String now = ZonedDateTime.now(ZoneOffset.UTC).format(DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'"));
        return place.tree().resolve("bench/results").resolve(now + ".jsonl");
    }

    private List<Run> measure(ResultFile file) {
        List<Study> chosen = Studies.named(studies);
        Settings chosenSettings = settings.settings();
        List<Contender> wanted = contenders();
        Tools.requireFor(wanted);
        List<Integer> allowedCores = Cores.allowed();
        pinThisProcess();
        PrintWriter err = spec.commandLine().getErr();
        List<Run> runs = new ArrayList<>();
        try (Lab lab = place.newLab(chosenSettings)) {
            Thread emergency = new Thread(lab::close, "emergency-stop");
            Runtime.getRuntime().addShutdownHook(emergency);
            new Comparison(
                            lab,
                            chosen,
                            wanted,
                            run -> {
                                runs.add(run);
                                file.append(run);
                            },
                            err::println)
                    .run(allowedCores);
            Runtime.getRuntime().removeShutdownHook(emergency);
        }
        return runs;
    }

    /** Keeps this process off the processor of the proxies. */
    private void pinThisProcess() {
        String pid = Long.toString(ProcessHandle.current().pid());
        Commands.output(10, List.of("taskset", "-a", "-c", "-p", Integer.toString(place.loadCore()), pid));
    }

    private List<Contender> contenders() {
        List<Contender> all = new ArrayList<>();
        List<Contender> byPath = peers.contenders();
        CurrentPeers current = CurrentPeers.ofThisUser();
        PrintWriter err = spec.commandLine().getErr();
        for (String name : contenders) {
            switch (name) {
                case "millrace" -> all.addAll(millraces.contenders(place.tree()));
                case "previous" ->
                    PreviousRelease.find(place.tree(), err::println).ifPresent(all::add);
                case "copier" -> Copier.find(err::println).ifPresent(all::add);
                case "haproxy" -> all.add(Peer.HAPROXY);
                case "nginx" -> all.add(Peer.NGINX);
                case "current" -> all.addAll(installed(current, byPath));
                default -> {
                    if (!CurrentPeers.NAMES.contains(name)) {
                        throw new CannotCompare("--contenders: \"" + name + "\" (expected: " + CONTENDERS + ")");
                    }
                    all.add(current.named(name));
                }
            }
        }
        all.addAll(byPath);
        if (all.stream().map(Contender::name).distinct().count() < all.size()) {
            throw new CannotCompare("two contenders have the same name: "
                    + all.stream().map(Contender::name).toList());
        }
        return all;
    }

    /** The current peers that are installed, without those whose name a program on the command line has taken. */
    private List<Contender> installed(CurrentPeers current, List<Contender> byPath) {
        List<String> names = new ArrayList<>(CurrentPeers.NAMES);
        byPath.forEach(peer -> names.remove(peer.name()));
        List<String> missing =
                names.stream().filter(name -> !current.isInstalled(name)).toList();
        if (!missing.isEmpty()) {
            spec.commandLine()
                    .getErr()
                    .println("left out until bench/install-peers.sh has run: " + String.join(", ", missing));
        }
        return names.stream().filter(current::isInstalled).map(current::named).toList();
    }

    private void report(PrintWriter out, List<Run> runs, Path file) throws IOException {
        if (runs.isEmpty()) {
            throw new CannotCompare("nothing was measured: no contender suits any study");
        }
        Summary summary = new Summary(runs);
        out.println(new Report(Studies.all(), summary).text());
        Path drawn = picture != null ? picture : file.resolveSibling(file.getFileName() + ".svg");
        Files.writeString(drawn, new Picture(Studies.all(), summary).svg());
        out.println("results: " + file + "\npicture: " + drawn);
        out.flush();
    }
}
