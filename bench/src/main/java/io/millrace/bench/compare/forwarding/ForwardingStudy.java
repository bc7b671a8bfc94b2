package io.millrace.bench.compare.forwarding;

import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Jvm;
import io.millrace.bench.compare.host.Machine;
import io.millrace.bench.compare.host.NginxBuild;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The CPU time that each {@link Route} adds. Client, balancer and backend saturate one core, in short turns. */
@NullMarked
@Command(
        name = "forwarding",
        description = "Measures kernel forwarding beside HAProxy and nginx. Needs root.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
public final class ForwardingStudy implements Callable<Integer> {
    private static final int TURNS_PER_ROUND = 5;
    private static final int TURN_MILLIS = 80;

    /** Not measured: caches refill, and the kernel frees what the previous route has left. */
    private static final int LEAD_IN_MILLIS = 25;

    @Option(names = "--workloads", split = ",", paramLabel = "NAME", description = "What to measure.")
    private List<Workload> workloads = List.of(Workload.values());

    @Option(
            names = "--contenders",
            split = ",",
            paramLabel = "NAME",
            description = "Who takes part; the baseline always does.")
    private List<Route> contenders = List.of(Route.values());

    @Option(names = "--rounds", description = "Rounds of about 0.5 s for each contender.")
    private int rounds = 14;

    @Option(names = "--warmup", description = "Seconds of warm-up for the relay; the others get a tenth.")
    private int warmup = 8;

    @Option(
            names = "--settle",
            description = "Seconds of light traffic first, while the JIT compiles the nodes' periodic work.")
    private int settle;

    @Option(names = "--haproxy", paramLabel = "PATH", description = "The HAProxy program.")
    private String haproxy = "haproxy";

    @Option(names = "--nginx", paramLabel = "PATH", description = "The nginx program.")
    private String nginx = "nginx";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws Exception {
        if (rounds < 1) {
            throw new CannotCompare("--rounds: " + rounds + " (expected: at least 1)");
        }
        Set<Route> routes = EnumSet.of(Route.BASELINE, contenders.toArray(Route[]::new));
        try (Testbed bed = new Testbed(spec.parent(), Collections.max(routes).secondHost());
                Backends backends = new Backends(bed, List.of(Route.BACKEND))) {
            out().println(Machine.here());
            for (Route route : routes) {
                start(bed, route);
            }
            for (Route route : routes) {
                awaitReady(bed, route);
            }
            return bed.on(Testbed.CLIENT, () -> {
                Linux.pinThisThread(bed.proxyCore);
                settle(bed, backends, routes);
                for (Workload workload : workloads) {
                    study(bed, backends, workload, routes);
                }
                return 0;
            });
        }
    }

    private void start(Testbed bed, Route route) throws IOException {
        route.addAddressesAndRoutes(bed);
        int host = route.host();
        String backend = bed.lan.address(Route.BACKEND) + ":" + Testbed.PORT;
        String pool = "health-check: { type: tcp, port: %s }, zones: [ { name: a, endpoints: [ '%s' ] } ]"
                .formatted(Testbed.HEALTH_PORT, backend);
        Map<String, String> values = new HashMap<>(Map.of("VIP", route.vip(), "BACKEND", backend));
        switch (route) {
            case BASELINE, ROUTING, ROUTING_ONE_WAY -> {}
            case NAT, DIRECT, RELAY ->
                bed.startNode(host, bed.proxyCore, route.secondHost(), route.toString(), route.vip(), pool);
            case HAPROXY ->
                bed.start(host, bed.proxyCore, haproxy, "-db", "-f", bed.configure(host, "haproxy.cfg", values));
            case NGINX -> {
                values.put("LOAD_STREAM", NginxBuild.loadStreamModule(nginx));
                bed.start(host, bed.proxyCore, nginx, "-e", "stderr", "-c", bed.configure(host, "nginx.conf", values));
            }
        }
        if (route.copiesFlows()) {
            bed.startNode(route.secondHost(), bed.loadCore, host, route.toString(), route.vip(), pool);
        }
    }

    private void awaitReady(Testbed bed, Route route) throws Exception {
        int host = route.host();
        if (route.isPeer()) {
            bed.await(host, "its port", () -> bed.shell(host, "ss -ltn").contains(":" + Testbed.BULK_PORT));
            out().println(Commands.firstLine(Path.of("."), "", route == Route.NGINX ? nginx : haproxy, "-v"));
        } else if (!bed.pids(host).isEmpty()) {
            bed.awaitReady(host);
            out().println(route + " on Java " + Jvm.of(bed.pids(host).get(0)).version());
        }
        if (route.copiesFlows()) {
            bed.awaitReady(route.secondHost());
        }
    }

    private void settle(Testbed bed, Backends backends, Set<Route> routes) throws Exception {
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(settle);
        while (endNanos - System.nanoTime() > 0) {
            for (Route route : routes.stream().filter(Route::copiesFlows).toList()) {
                Exchanges load = new Exchanges(
                        backends,
                        Workload.MESSAGES,
                        new InetSocketAddress(route.vip(), Testbed.PORT),
                        route.source(bed));
                load.run(5);
                // Time as input: the connections' lifetime keeps the traffic light, and only lasting ones are copied.
                Thread.sleep(250);
                load.disconnect();
            }
        }
    }

    private void study(Testbed bed, Backends backends, Workload workload, Set<Route> routes) throws Exception {
        List<Contender> all = new ArrayList<>();
        for (Route route : routes) {
            int port = route.isPeer() && workload == Workload.BULK ? Testbed.BULK_PORT : Testbed.PORT;
            Exchanges load =
                    new Exchanges(backends, workload, new InetSocketAddress(route.vip(), port), route.source(bed));
            load.run(warmup * (route == Route.RELAY ? 1000L : 100L));
            List<Long> pids = new ArrayList<>(bed.pids(route.host()));
            pids.addAll(bed.pids(route.secondHost()));
            if (!route.copiesFlows()) {
                // A proxy that preempted the client would pay for a context switch with every message.
                pids.forEach(pid ->
                        Commands.output(10, List.of("chrt", "--all-tasks", "--batch", "--pid", "0", pid.toString())));
            } else if (workload != Workload.CONNECTIONS) {
                bed.awaitCopies(route.secondHost(), workload.connections);
            }
            all.add(new Contender(route, load, pids));
        }
        Supplier<Accounting> meter = Accounting.start(
                all.stream().flatMap(each -> each.pids().stream()).toList());
        Costs costs = measure(all);
        Accounting accounting = meter.get();
        for (Contender each : all) {
            each.load().disconnect();
        }
        bed.requireNoLostSyn();
        out().printf(
                        Locale.ROOT,
                        "%n%s: CPU time in us for each %s, median of %d rounds%n%n%s%n",
                        workload,
                        workload.unit,
                        rounds,
                        costs.table());
        out().println(accounting.text());
    }

    private Costs measure(List<Contender> all) throws IOException {
        Costs costs = new Costs();
        Random order = new Random(1);
        List<Long> softirq = CpuMeter.softirqThreads();
        for (int turn = 0; turn < rounds * TURNS_PER_ROUND; turn++) {
            List<Long> workers = CpuMeter.kernelWorkers();
            Collections.shuffle(all, order);
            for (Contender each : all) {
                costs.add(each.route(), turn / TURNS_PER_ROUND, each.turn(softirq, workers));
            }
        }
        return costs;
    }

    private record Contender(Route route, Exchanges load, List<Long> pids) {
        Costs.Sample turn(List<Long> softirqThreads, List<Long> kernelWorkers) throws IOException {
            load.run(LEAD_IN_MILLIS);
            // The workers sweep the flow tables in every turn. Charged to all, that would vanish in the baseline.
            CpuMeter workers = new CpuMeter(route.copiesFlows() ? kernelWorkers : List.of());
            CpuMeter softirq = new CpuMeter(softirqThreads);
            CpuMeter processes = new CpuMeter(pids);
            long startNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            long requests = load.run(TURN_MILLIS);
            long loadNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startNanos;
            long processNanos = processes.nanos();
            long workerNanos = workers.nanos();
            return new Costs.Sample(
                    requests, loadNanos + softirq.nanos() + processNanos + workerNanos, processNanos, workerNanos);
        }
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
