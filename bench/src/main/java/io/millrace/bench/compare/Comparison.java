package io.millrace.bench.compare;

import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Jvm;
import io.millrace.bench.compare.host.Machine;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/**
 * The order in which everything is measured: studies of running proxies first, all proxies up, round by round, study by study, contender by
 * contender; then those that start a proxy each; then goodput and recovery, in one round; then each number of workers.
 */
final class Comparison {
    /** A cold JVM can need over a second for its handshakes, and h2load hangs if one ends after its time is over. */
    private static final int PRIME_SECONDS = 3;

    private final Lab lab;
    private final List<Study> studies;
    private final List<Contender> contenders;
    private final Consumer<Run> results;
    private final Consumer<String> progress;
    private final Machine machine = Machine.here();
    private final Map<Contender, String> versions = new LinkedHashMap<>();

    /**
     * @param results takes each run as it ends
     * @param progress takes words for whoever waits
     */
    Comparison(
            Lab lab,
            List<Study> studies,
            List<Contender> contenders,
            Consumer<Run> results,
            Consumer<String> progress) {
        this.lab = lab;
        this.studies = studies;
        this.contenders = contenders;
        this.results = results;
        this.progress = progress;
        contenders.forEach(contender -> versions.put(contender, contender.version()));
    }

    void run(List<Integer> allowedCores) {
        List<Study.OnFresh> onFresh = of(Study.OnFresh.class);
        contenders.forEach(Contender::prepare);
        try (Server backend = lab.startBackend()) {
            progress.accept("backend runs as process " + backend.pid());
            of(Study.OnRunning.class).stream()
                    .filter(study -> !(study instanceof WorkersStudy))
                    .filter(study -> !(study instanceof QuotaStudy) || canSetQuota(study))
                    .collect(Collectors.groupingBy(
                            study -> study.door().group(), LinkedHashMap::new, Collectors.toList()))
                    .forEach(this::measureRunning);
            for (int round = 1; round <= lab.settings().rounds(); round++) {
                measureFresh(onFresh, round);
            }
        }
        for (GoodputStudy study : of(GoodputStudy.class)) {
            double loadAverage = Machine.loadAverage();
            study.measure(lab, contenders)
                    .forEach((contender, measured) -> record(study, contender, 1, measured, loadAverage));
        }
        double loadAverage = Machine.loadAverage();
        RecoveryStudy.measure(lab, of(RecoveryStudy.class), contenders)
                .forEach(result -> record(result.study(), result.contender(), 1, result.measured(), loadAverage));
        of(WorkersStudy.class).forEach(study -> measureWorkers(study, allowedCores));
    }

    private boolean canSetQuota(Study study) {
        try {
            lab.quota();
            return true;
        } catch (CannotCompare | UncheckedIOException e) {
            progress.accept(
                    study.name() + ": left out, because it needs root or a delegated cgroup: " + e.getMessage());
            return false;
        }
    }

    @SuppressWarnings("try") // The backend only has to run.
    private void measureWorkers(WorkersStudy study, List<Integer> allowedCores) {
        if (study.workers() > allowedCores.size()) {
            progress.accept(study.name() + ": left out, because there are only " + allowedCores.size() + " CPUs");
            return;
        }
        Cores cores = Cores.divide(allowedCores, study.workers());
        progress.accept(study.name() + ": proxies on CPUs " + cores.proxy() + ", load and backend on " + cores.load());
        lab.use(cores);
        try (Server backend = lab.startBackend()) {
            measureRunning(study.door().group(), List.of(study));
        }
    }

    private <T extends Study> List<T> of(Class<T> kind) {
        return studies.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    private void measureRunning(Door.Group group, List<Study.OnRunning> wanted) {
        Map<Contender, Server> servers = new LinkedHashMap<>();
        try {
            for (Contender contender : contenders) {
                if (wanted.stream().anyMatch(study -> study.suits(contender))) {
                    servers.put(contender, lab.start(contender, group));
                }
            }
            wanted.forEach(study -> prime(study, servers));
            wanted.forEach(study -> warmUp(study, servers));
            wanted.forEach(study -> prepare(study, servers));
            for (int round = 1; round <= lab.settings().rounds(); round++) {
                for (Study.OnRunning study : wanted) {
                    measure(study, servers, round);
                }
            }
        } finally {
            servers.values().forEach(Server::close);
        }
    }

    /** Shows a JVM each workload, and the end of its connections. Code that is compiled without them is discarded when they come. */
    private void prime(Study.OnRunning study, Map<Contender, Server> servers) {
        servers.forEach((contender, server) -> {
            if (study instanceof RequestsPerCpuSecond requests && study.suits(contender) && contender.runsOnJvm()) {
                repeatIfHung(study, contender, _ -> requests.load(lab, server, PRIME_SECONDS));
            }
        });
    }

    private void warmUp(Study.OnRunning study, Map<Contender, Server> servers) {
        servers.forEach((contender, server) -> {
            if (study.suits(contender)) {
                progress.accept("warming up " + contender.name() + " for " + study.name());
                repeatIfHung(study, contender, _ -> study.warmUp(lab, contender, server));
                lab.discardLogs(contender);
            }
        });
    }

    private void prepare(Study.OnRunning study, Map<Contender, Server> servers) {
        servers.keySet().stream().filter(study::suits).findFirst().ifPresent(first -> {
            study.prepare(lab, servers.get(first), progress);
            lab.discardLogs(first);
        });
    }

    private void measure(Study.OnRunning study, Map<Contender, Server> servers, int round) {
        servers.forEach((contender, server) -> {
            if (!study.suits(contender)) {
                return;
            }
            if (contender.side() != Contender.Side.OURS && study.isTooSlow(server)) {
                progress.accept(
                        "round " + round + ", " + study.name() + ", " + contender.name() + ": too slow, left out");
                return;
            }
            double loadAverage = Machine.loadAverage();
            repeatIfHung(study, contender, earlier -> {
                Measured measured = study.measure(lab, server).withErrors(H2load.LateHandshake.ERROR, earlier);
                record(study, contender, round, measured, loadAverage);
            });
            lab.discardLogs(contender);
        });
    }

    private void repeatIfHung(Study study, Contender contender, IntConsumer step) {
        Runnable beforeRepeat = () -> {
            progress.accept(study.name() + ", " + contender.name() + ": " + H2load.LateHandshake.ERROR);
            lab.discardLogs(contender);
        };
        H2load.repeatAfterLateHandshake(beforeRepeat, step);
    }

    private void measureFresh(List<Study.OnFresh> wanted, int round) {
        for (Study.OnFresh study : wanted) {
            for (Contender contender : contenders) {
                if (study.suits(contender)) {
                    double loadAverage = Machine.loadAverage();
                    record(study, contender, round, study.measure(lab, contender), loadAverage);
                }
            }
        }
    }

    private void record(Study study, Contender contender, int round, Measured measured, double loadAverage) {
        Jvm jvm = lab.jvmOrNull(contender);
        Run run = new Run(
                Instant.now().toString(),
                study.name(),
                contender.name(),
                contender.side(),
                versions.computeIfAbsent(contender, Contender::version),
                jvm == null ? "" : jvm.version(),
                jvm == null ? List.of() : jvm.flags(),
                lab.settings(),
                round,
                Run.keyed(measured.figures()),
                measured.errors(),
                machine,
                loadAverage);
        results.accept(run);
        Figure first = study.figures().get(0);
        progress.accept("round " + round + ", " + study.name() + ", " + contender.name() + ": "
                + first.text(run.value(first)) + " " + first.title()
                + (run.errors().isEmpty() ? "" : ", errors " + run.errors())
                + (run.missedItsRate() ? ", rate not held" : ""));
    }
}
