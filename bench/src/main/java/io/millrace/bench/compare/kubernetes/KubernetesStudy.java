package io.millrace.bench.compare.kubernetes;

import com.sun.net.httpserver.HttpServer;
import io.millrace.bench.compare.Table;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Machine;
import io.millrace.bench.compare.host.OwnNetwork;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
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
import tools.jackson.databind.JsonNode;

/** Runs a {@link ChangeTrial} for each contender, in a network namespace with no route out. */
@NullMarked
@Command(
        name = "kubernetes",
        description = "Measures changes among many HTTPRoutes, beside Traefik. Needs root and MILLRACE_GATEWAY_API.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
public final class KubernetesStudy implements Callable<Integer> {

    private static final int MAX_ROUTES = 15_000;

    @Option(names = "--contenders", split = ",", paramLabel = "NAME", description = "Who takes part.")
    private List<GatewayController> contenders = List.of(GatewayController.values());

    @Option(names = "--routes", description = "HTTPRoutes, each with a Service and an EndpointSlice.")
    private int routes = 5_000;

    @Option(
            names = "--warmup",
            description = "Rounds of three changes before Millrace is measured. Traefik has no JIT compiler.")
    private int warmup = 100;

    @Option(names = "--changes", description = "Measured changes of each kind, as far as they fit into 25 s.")
    private int changes = 25;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws Exception {
        if (routes < 1 || changes < 1 || warmup < 0 || (long) routes + changes > MAX_ROUTES) {
            throw new CannotCompare(
                    "expected: at least 1 for --routes and --changes, and at most " + MAX_ROUTES + " routes in all");
        }
        Path crds = Path.of(System.getenv().getOrDefault("MILLRACE_GATEWAY_API", ""), "crds");
        if (!Files.isDirectory(crds)) {
            throw new CannotCompare(
                    "no Gateway API (expected: MILLRACE_GATEWAY_API names a directory with the standard CRDs in crds/)");
        }
        if (!OwnNetwork.isEntered()) {
            return OwnNetwork.rerun(spec, "-Xmx256m");
        }
        Commands.output(10, List.of("ip", "link", "set", "lo", "up"));
        Commands.output(10, List.of("ip", "address", "add", Cluster.POD_NETWORK, "dev", "lo"));
        HttpServer pods = ChangeTrial.startPods();
        try (Programs programs = new Programs()) {
            spec.commandLine()
                    .getOut()
                    .println(Machine.here() + "\n\n" + compare(programs, new Cluster(programs, crds)));
        } finally {
            pods.stop(0);
        }
        return 0;
    }

    private Table compare(Programs programs, Cluster cluster) throws Exception {
        Path tree = spec.parent().findOption("--tree").getValue();
        PrintWriter progress = spec.commandLine().getErr();
        String archive = "MILLRACE_ARCHIVE=" + System.getenv().getOrDefault("MILLRACE_ARCHIVE", "now");
        Commands.output(300, List.of("env", archive, tree + "/bin/millrace", "version"));
        progress.println("creating " + routes + " sites");
        cluster.addService(0);
        cluster.addRoute(0);
        if (contenders.contains(GatewayController.TRAEFIK)) {
            Process traefik = GatewayController.TRAEFIK.start(programs, cluster, tree);
            programs.await("a status", 200, () -> !cluster.status(0).isEmpty());
            programs.stop(traefik);
        }
        JsonNode traefikStatus = cluster.status(0);
        Cluster.forSites(1, routes + changes, cluster::addService);
        Cluster.forSites(1, routes, cluster::addRoute);

        List<String> header = new ArrayList<>(List.of(routes + " routes"));
        Map<String, List<String>> rows = new LinkedHashMap<>();
        for (GatewayController contender : contenders) {
            progress.println("measuring " + contender);
            header.add(contender.toString());
            boolean traefik = contender == GatewayController.TRAEFIK;
            if (traefik) {
                // Its client is rate-limited, so it would take many minutes to write these itself.
                Cluster.forSites(0, routes, site -> cluster.setStatus(site, traefikStatus));
            }
            new ChangeTrial(programs, cluster, contender.start(programs, cluster, tree))
                    .run(routes, traefik ? 0 : warmup, changes)
                    .forEach((title, value) -> rows.computeIfAbsent(title, unused -> new ArrayList<>(List.of(title)))
                            .add(value));
        }
        Table table = new Table(header);
        rows.values().forEach(table::row);
        return table;
    }
}
