package io.millrace.proxy.node.problems;

import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.OutcomeReport;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.net.loop.MemoryBudget;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Rounds;
import io.millrace.proxy.net.tls.CertificateWatch;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.node.problems.ProblemAlarms.Subject;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.traffic.accesslog.LineSink;
import io.millrace.proxy.traffic.log.LogFaults;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for unserved clients, failing logs, unusable certificate files and a lack of memory once a second, and records
 * the events of the first two. Threading: any thread.
 */
@NullMarked
public final class ProblemWatch {

    private static final Logger LOG = LoggerFactory.getLogger(ProblemWatch.class);
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A renewal may write the key some seconds after the certificate. */
    private static final long SECOND_FILE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int MAX_UNUSABLE_FILES = 20;

    private final UnservedClients clients = new UnservedClients();
    private final ProblemAlarms clientAlarms;
    private final ProblemAlarms logAlarms;
    private final Rounds rounds = new Rounds("millrace-problems", SECOND_NANOS, SECOND_NANOS, this::sample);
    private final MemoryBudget budget;
    private final CertificateWatch certificates;
    private final BudgetWatch budgetWatch = new BudgetWatch();
    private volatile @Nullable ProblemReport leftOut;
    private Collection<LineSink> logs = List.of();
    private List<Pool> pools = List.of();
    private volatile List<ProblemReport> problems = List.of();

    public ProblemWatch(NodeHealth health, MemoryBudget budget, CertificateWatch certificates) {
        this.certificates = certificates;
        this.budget = budget;
        clientAlarms = new ProblemAlarms(Kind.CLIENTS_UNSERVED, Kind.CLIENTS_SERVED, health::record);
        logAlarms = new ProblemAlarms(Kind.LOG_FAILING, Kind.LOG_RESTORED, health::record);
        health.alsoTrackProblems(clientAlarms::isOpen);
        health.alsoTrackProblems(logAlarms::isOpen);
    }

    public void start() {
        rounds.start();
    }

    public synchronized void configure(InForce active, RouteTallies tallies, Collection<LineSink> sinks) {
        clients.configure(active, tallies);
        logs = sinks;
        pools = active.pools();
    }

    /** Reports that the heap has no room for some endpoints; null if it has. Threading: one thread at a time. */
    public void endpointsLeftOut(@Nullable String problem) {
        if (problem != null && leftOut == null) {
            LOG.warn("{}", problem);
        }
        leftOut = problem == null ? null : ProblemReport.of("endpoints-left-out", Severity.WARNING, problem);
    }

    public synchronized void onReload() {
        clients.onReload();
    }

    public List<ProblemReport> problems() {
        return problems;
    }

    /** Whether nearly all clients of the pool go unserved, or did when it last had traffic. */
    public boolean servesNobody(Pool pool) {
        return clients.servesNobody(pool);
    }

    public OutcomeReport recent(OutcomeCounts counts) {
        Place place = clients.place(counts);
        return place == null ? OutcomeReport.NONE : place.report();
    }

    /** Null in place of zeros, which would only enlarge the status of thousands of endpoints. */
    public @Nullable OutcomeReport recentIfAny(OutcomeCounts counts) {
        OutcomeReport report = recent(counts);
        return report.equals(OutcomeReport.NONE) ? null : report;
    }

    /** Also for a process that drains: it gets no clients, and would take that for the end of their problems. */
    public void stop() {
        rounds.end(SECOND_NANOS);
    }

    private synchronized boolean sample() {
        if (rounds.ending()) {
            return false;
        }
        long nowNanos = NanoClock.now();
        List<Finding> unserved = clients.sample(nowNanos);
        List<Finding> failing = new ArrayList<>();
        check("node log", ProcessLog.FAULTS, "raise log.level", nowNanos, failing);
        logs.forEach(log -> check("log " + log.name(), log.faults(), "raise the log's queue", nowNanos, failing));
        Stream<ProblemReport> found =
                Stream.concat(unserved.stream(), failing.stream()).map(Finding::report);
        Stream<ProblemReport> memory = Stream.concat(
                budgetWatch.sample(budget.totalShed(), budget.limitBytes(), nowNanos), Stream.ofNullable(leftOut));
        problems = Stream.of(found, memory, SlowZones.problems(pools), unusableFiles(nowNanos))
                .flatMap(Function.identity())
                .toList();
        clientAlarms.follow(unserved, nowNanos);
        logAlarms.follow(failing, nowNanos);
        return true;
    }

    private Stream<ProblemReport> unusableFiles(long nowNanos) {
        return certificates.unusableFiles().stream()
                .filter(file -> nowNanos - file.sinceNanos() >= SECOND_FILE_NANOS)
                .limit(MAX_UNUSABLE_FILES)
                .map(file -> ProblemReport.of(Severity.WARNING, file.text()));
    }

    private static void check(String log, LogFaults faults, String relief, long nowNanos, List<Finding> found) {
        String error = faults.recentError(nowNanos);
        if (faults.pollOverflow(nowNanos) || error != null) {
            found.add(Finding.of(
                    new Subject("node:logs", log),
                    Severity.WARNING,
                    log
                            + (error == null
                                    ? ": lines are dropped, because the destination is too slow"
                                    : ": cannot be written: " + error),
                    error == null ? "check it, or " + relief : "repair the destination, or lines will be lost"));
        }
    }
}
