package io.millrace.proxy.control.report;

import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.control.report.PoolReport.ZoneReport;
import io.millrace.proxy.control.report.ProblemReport.ProblemAction;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.Summary.CauseRow;
import io.millrace.proxy.control.report.Topic.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The problems of a node, grouped by their root causes. */
@NullMarked
final class CauseRows {

    private static final int MAX_CONSEQUENCES = 20;

    /** More than the longest chain: drill, link, zone, endpoint, pool, clients. */
    private static final int MAX_DEPTH = 10;

    private final List<ProblemReport> problems;
    private final Map<String, PoolReport> pools = new HashMap<>();
    private final Set<String> harmedPools = new HashSet<>();

    /** The index of the first problem that explains each topic. */
    private final Map<Topic, Integer> explained = new HashMap<>();

    CauseRows(List<PoolReport> reports, List<ProblemReport> listed) {
        reports.forEach(pool -> pools.put(pool.name(), pool));
        ZoneCauses zones = new ZoneCauses(reports);
        Set<String> replaced = zones.listed().stream().map(ProblemReport::id).collect(Collectors.toSet());
        problems = Stream.concat(zones.causes().stream(), listed.stream().filter(each -> !replaced.contains(each.id())))
                .sorted(Comparator.comparing(each -> each.severity() != Severity.CRITICAL))
                .map(each -> shown(each, each.relations().impact(), each.action()))
                .sorted(Comparator.comparing(ProblemReport::severity))
                .toList();
        for (int i = 0; i < problems.size(); i++) {
            ProblemReport problem = problems.get(i);
            for (Topic topic : problem.relations().explains()) {
                explained.putIfAbsent(topic, i);
            }
            if (problem.severity() == Severity.CRITICAL && problem.pool() != null) {
                harmedPools.add(problem.pool());
            }
        }
    }

    boolean losesClients(PoolReport pool) {
        return harmedPools.contains(pool.name())
                || OutcomeReport.orNone(pool.recent()).manyUnserved();
    }

    /** Whether a problem might leave the clients of a listener unserved. */
    boolean threatens(ListenerReport listener) {
        // The first test spares a healthy node the pass over its routes.
        return explained.keySet().stream().anyMatch(topic -> topic.kind() == Kind.CLIENTS_LOST)
                && listener.routes().stream()
                        .flatMap(route -> route.pools().stream())
                        .anyMatch(pool -> explained.containsKey(Kind.CLIENTS_LOST.of(pool)));
    }

    /** Worst first. */
    List<CauseRow> rows() {
        Map<Integer, List<ProblemReport>> byRoot = new LinkedHashMap<>();
        for (int i = 0; i < problems.size(); i++) {
            int root = root(i, MAX_DEPTH);
            List<ProblemReport> consequences = byRoot.computeIfAbsent(root, unused -> new ArrayList<>());
            if (root != i) {
                consequences.add(problems.get(i));
            }
        }
        return byRoot.entrySet().stream()
                .map(group -> row(problems.get(group.getKey()), group.getValue()))
                .sorted(Comparator.comparing(row -> row.cause().severity()))
                .toList();
    }

    private int root(int index, int depth) {
        for (Topic topic : problems.get(index).relations().follows()) {
            Integer cause = explained.get(topic);
            if (cause != null && cause != index && depth > 0) {
                return root(cause, depth - 1);
            }
        }
        return index;
    }

    private CauseRow row(ProblemReport cause, List<ProblemReport> consequences) {
        List<ProblemReport> group =
                Stream.concat(Stream.of(cause), consequences.stream()).toList();
        List<PoolReport> affected =
                named(group, Set.of(Kind.POOL_WEAKENED, Kind.POOL_RECOVERED)).toList();
        List<String> losing = named(group, Set.of(Kind.CLIENTS_LOST))
                .filter(this::losesClients)
                .map(PoolReport::name)
                .toList();
        String harm = harm(affected, losing);
        boolean critical = harm != null || group.stream().anyMatch(each -> each.severity() == Severity.CRITICAL);
        String otherwise = critical || affected.isEmpty() ? gist(consequences) : service(affected);
        List<ProblemAction> offered = consequences.stream()
                .map(ProblemReport::action)
                .filter(Objects::nonNull)
                .toList();
        boolean oneFailback = cause.severity() == Severity.RECOVERING && offered.size() == 1;
        return new CauseRow(
                shown(
                        cause,
                        critical ? Severity.CRITICAL : cause.severity(),
                        oneFailback ? offered.get(0) : cause.action()),
                harm == null ? otherwise : harm,
                consequences.stream().limit(MAX_CONSEQUENCES).toList(),
                Math.max(0, consequences.size() - MAX_CONSEQUENCES));
    }

    private Stream<PoolReport> named(List<ProblemReport> group, Set<Kind> kinds) {
        return group.stream()
                .flatMap(each -> each.relations().explains().stream())
                .filter(topic -> kinds.contains(topic.kind()))
                .map(Topic::name)
                .distinct()
                .map(pools::get)
                .filter(Objects::nonNull);
    }

    /** The worst consequence, without the details that follow its ID. */
    private static @Nullable String gist(List<ProblemReport> consequences) {
        return consequences.stream()
                .findFirst()
                .map(worst -> worst.text().startsWith(worst.id() + ": ")
                                && worst.relations().explains().isEmpty()
                        ? worst.id()
                        : worst.text())
                .orElse(null);
    }

    /** Every cause of a pool's loss harms its clients, although only one has the loss among its consequences. */
    private @Nullable String harm(List<PoolReport> affected, List<String> losing) {
        List<String> lost = affected.stream()
                .map(PoolReport::name)
                .filter(pool -> harmedPools.contains(pool) && explained.containsKey(Kind.POOL_LOST.of(pool)))
                .toList();
        if (!lost.isEmpty()) {
            return "clients of " + Words.some(lost) + " cannot be served";
        }
        return losing.isEmpty() ? null : "some clients of " + Words.some(losing) + " go unserved";
    }

    private @Nullable String service(List<PoolReport> affected) {
        OutcomeReport recent = affected.stream()
                .map(pool -> OutcomeReport.orNone(pool.recent()))
                .reduce(OutcomeReport.NONE, OutcomeReport::plus);
        if (affected.stream().anyMatch(pool -> pool.mode() != Mode.NORMAL)) {
            return recent.covered() > 0 ? "clients get stale responses" : null;
        }
        List<String> zones = affected.stream()
                .flatMap(pool -> pool.zones().stream())
                .filter(CoreProblems::hasTraffic)
                .map(ZoneReport::name)
                .distinct()
                .sorted()
                .toList();
        boolean moved = affected.stream().anyMatch(pool -> pool.zones().size() > 1);
        if (recent.served() > 0
                && recent.unserved() + recent.covered() == 0
                && affected.stream().noneMatch(this::losesClients)) {
            return "clients are served by " + (moved ? Words.some(zones) : "the other endpoints");
        }
        return moved ? "traffic goes to " + Words.some(zones) : null;
    }

    private static ProblemReport shown(ProblemReport problem, Severity severity, @Nullable ProblemAction action) {
        return new ProblemReport(problem.id(), severity, problem.text(), problem.pool(), action, problem.relations());
    }
}
