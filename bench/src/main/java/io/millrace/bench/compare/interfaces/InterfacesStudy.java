package io.millrace.bench.compare.interfaces;

import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Machine;
import io.millrace.bench.compare.host.OwnNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Starts a node for each number of sites, in a network namespace with no route out, and times its interfaces. */
@NullMarked
@Command(
        name = "interfaces",
        description = "Times each command, admin route and console view of a node with many sites. Needs root.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
public final class InterfacesStudy implements Callable<Integer> {
    private static final int MAX_SITES = 10_000;

    @Option(names = "--sites", split = ",", paramLabel = "N", description = "The numbers of sites; a column for each.")
    private List<Integer> sizes = List.of(10, 1000, MAX_SITES);

    @Option(names = "--rows", paramLabel = "REGEX", description = "Only the rows whose name contains a match.")
    private Pattern rows = Pattern.compile(".*");

    @Option(
            names = "--calls",
            description = "Calls for each figure, which is their median. Fewer if they take over 2 s.")
    private int calls = 3;

    @Option(names = "--runs", description = "The same for commands, each of which starts a JVM.")
    private int runs = 1;

    @Option(names = "--millrace", paramLabel = "TREE", description = "Another built tree, in place of this one.")
    private @Nullable Path otherTree;

    @Option(
            names = "--keep",
            paramLabel = "DIRECTORY",
            description = "Keeps configurations, logs and screenshots there, and reuses its certificates.")
    private @Nullable Path keep;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (calls < 1 || runs < 1 || sizes.stream().anyMatch(sites -> sites < 1 || sites > MAX_SITES)) {
            throw new CannotCompare(
                    "expected: --sites from 1 to " + MAX_SITES + ", and --calls and --runs of at least 1");
        }
        if (!OwnNetwork.isEntered()) {
            return OwnNetwork.rerun(spec, "-Xmx256m", "-Djdk.httpclient.allowRestrictedHeaders=host");
        }
        Commands.output(10, List.of("ip", "link", "set", "lo", "up"));
        Path tree = spec.parent().findOption("--tree").<Path>getValue().toAbsolutePath();
        Path program = (otherTree != null ? otherTree.toAbsolutePath() : tree).resolve("bin/millrace");
        Path work = keep != null
                ? Files.createDirectories(keep.toAbsolutePath())
                : Files.createTempDirectory("millrace-interfaces-");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(work)));
        Timings timings = new Timings(rows, calls, spec.commandLine().getErr());
        for (int sites : sizes) {
            timings.beginColumn(sites);
            try (SitesNode node = new SitesNode(tree.resolve("bench/peers"), program, work, sites)) {
                measure(node, timings);
            }
        }
        spec.commandLine().getOut().println("\n" + timings.table() + "\n" + Machine.here());
        return 0;
    }

    private void measure(SitesNode node, Timings timings) throws IOException, InterruptedException {
        timings.put("`run`, until `/ready`", node.start());
        node.requestEachSite();
        timings.put("Resident MiB after a request to each site", node.residentMebibytes());
        new RouteRows(node, timings).measure();
        new CommandRows(node, timings).measure(runs);
        ConsoleRows.measure(node, timings);
        timings.put("Resident MiB after all rows", node.residentMebibytes());
        timings.time("Resident MiB 7 s later", 1, node::idleMebibytes);
    }

    private void cleanUp(Path work) {
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        if (keep == null) {
            Commands.output(60, List.of("rm", "-rf", work.toString()));
        }
    }
}
