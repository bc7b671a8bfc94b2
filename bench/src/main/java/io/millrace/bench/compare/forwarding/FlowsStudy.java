package io.millrace.bench.compare.forwarding;

import io.millrace.bench.compare.Table;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Machine;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Runs a {@link FlowsTrial} for each mode, and prints the results side by side. */
@NullMarked
@Command(
        name = "flows",
        description = "Measures the cost of copied flows, a failover and a join. Needs root.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
public final class FlowsStudy implements Callable<Integer> {
    private static final int MAX_FLOWS = 150_000;

    @Option(names = "--modes", split = ",", paramLabel = "MODE", description = "What to measure.")
    private List<Route> modes = List.of(Route.NAT, Route.DIRECT);

    @Option(names = "--flows", description = "Open connections.")
    private int flows = 100_000;

    @Option(names = "--seconds", description = "Length of the steady state. A node checks each flow every 20 s.")
    private int seconds = 20;

    @Option(names = "--rounds", description = "Repetitions of each drain and failure.")
    private int rounds = 5;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws Exception {
        if (!modes.stream().allMatch(Route::copiesFlows)) {
            throw new CannotCompare("--modes: " + modes + " (expected: nat, direct)");
        }
        if (flows < 1 || flows > MAX_FLOWS || seconds < 1 || rounds < 1) {
            throw new CannotCompare(
                    "expected: --flows 1.." + MAX_FLOWS + ", and at least 1 for --seconds and --rounds");
        }
        List<String> header = new ArrayList<>(List.of(flows + " flows"));
        Map<String, List<String>> rows = new LinkedHashMap<>();
        for (Route mode : modes) {
            header.add(mode.toString());
            try (Testbed bed = new Testbed(spec.parent(), FlowsTrial.BACKUP);
                    Backends backends = new Backends(bed, FlowsTrial.BACKENDS)) {
                FlowsTrial trial =
                        new FlowsTrial(bed, backends, mode, spec.commandLine().getErr());
                bed.on(Testbed.CLIENT, () -> trial.run(flows, seconds, rounds))
                        .forEach(
                                (title, value) -> rows.computeIfAbsent(title, unused -> new ArrayList<>(List.of(title)))
                                        .add(value));
            }
        }
        Table table = new Table(header);
        rows.values().forEach(table::row);
        spec.commandLine().getOut().println(Machine.here() + "\n\n" + table);
        return 0;
    }
}
