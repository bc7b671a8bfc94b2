package io.millrace.proxy.control.report;

import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.control.report.ClusterReport.PeerReport;
import io.millrace.proxy.control.report.GuardReport.GuardState;
import io.millrace.proxy.control.report.PoolReport.ZoneReport;
import io.millrace.proxy.control.report.ProblemReport.Severity;
import io.millrace.proxy.control.report.RolloutReport.RolloutState;
import io.millrace.proxy.control.report.RolloutReport.RolloutStep;
import io.millrace.proxy.control.report.Topic.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Derives the problems of the node, its cluster, its pools and its overrides from a status report. */
@NullMarked
final class CoreProblems {

    /** More failing endpoints of one pool are summed up, so that they do not hide the other problems. */
    private static final int MAX_ENDPOINTS = 5;

    private final List<ProblemReport> found = new ArrayList<>();

    private final ZoneCauses zones;
    private final List<ListenerReport> listeners;
    private @Nullable Set<String> routedPools;

    private CoreProblems(StatusReport status) {
        zones = new ZoneCauses(status.pools());
        listeners = status.listeners();
    }

    /** Found at the first call, because a node may have many routes and no problem. */
    private Set<String> routedPools() {
        if (routedPools == null) {
            routedPools = listeners.stream()
                    .flatMap(listener -> listener.routes().stream())
                    .flatMap(route -> Stream.concat(Stream.ofNullable(route.pool()), route.pools().stream()))
                    .collect(Collectors.toSet());
        }
        return routedPools;
    }

    static List<ProblemReport> of(StatusReport status) {
        CoreProblems problems = new CoreProblems(status);
        problems.ofNode(status);
        if (status.reload() != null) {
            problems.ofReload(status.reload());
        }
        if (status.cluster() != null) {
            problems.ofCluster(status.cluster());
        }
        status.listeners().forEach(problems::ofListener);
        problems.found.addAll(problems.zones.listed());
        status.pools().forEach(problems::ofPool);
        status.pools().forEach(problems::ofEndpoints);
        status.overrides().forEach(problems::ofOverride);
        Set<String> serving = status.pools().stream()
                .filter(pool -> pool.mode() == Mode.NORMAL || pool.mode() == Mode.RESERVE)
                .map(PoolReport::name)
                .collect(Collectors.toSet());
        status.holds().forEach(hold -> problems.ofHold(hold, serving.contains(hold.pool())));
        return problems.found;
    }

    private void ofNode(StatusReport status) {
        ReadyReport readiness = status.node().readiness();
        if (!readiness.ready()) {
            boolean onlyDrained = readiness.reasons().stream().allMatch(reason -> reason.startsWith("drained"));
            found.add(ProblemReport.of(
                            "ready", Severity.CRITICAL, "this node is not ready: " + Words.list(readiness.reasons()))
                    .following(
                            onlyDrained
                                    ? List.of(Kind.NODE_DRAINED.of(status.node().name()))
                                    : List.of())
                    .survivable());
        }
        if (status.state() != null) {
            status.state().problems().forEach(problem -> add(Severity.CRITICAL, problem));
        }
        status.blockedChecks().forEach(problem -> add(Severity.CRITICAL, problem));
        ReloadReport reload = status.lastReload();
        if (reload != null && status.reload() != null && status.reload().refused()) {
            add(Severity.CRITICAL, "the last reload changed nothing: " + Words.list(reload.problems()));
        }
    }

    private void ofReload(ReloadStatus reload) {
        if (reload.fileDiffers()) {
            String why = reload.undone() == null
                    ? "ctl reload --preview shows how"
                    : reload.undone() + "; to apply the file, reload it, or touch it before a restart";
            String text = "the active configuration differs from the file: " + why;
            found.add(ProblemReport.of("file", Severity.WARNING, text));
        }
        GuardReport guard = reload.guard();
        if (guard != null && guard.state() == GuardState.WATCHING) {
            String text = "a reload is being watched: %s left, %d of %d requests and connections failed"
                    .formatted(Words.lasting(guard.remainingMillis()), guard.failures(), guard.requests());
            found.add(ProblemReport.of("guard", Severity.MANUAL, text));
        } else if (guard != null && guard.state() == GuardState.REVERT_FAILED) {
            add(Severity.CRITICAL, "the last reload could not be reverted: " + guard.detail());
        }
        RolloutReport rollout = reload.cluster();
        if (rollout != null && rollout.state() == RolloutState.RUNNING) {
            long done = rollout.nodes().stream()
                    .filter(node -> node.step() == RolloutStep.KEPT)
                    .count();
            String text = "the cluster is being reloaded: " + done + " of "
                    + rollout.nodes().size() + " nodes are done";
            found.add(ProblemReport.of("rollout", Severity.MANUAL, text));
        }
    }

    private void ofCluster(ClusterReport cluster) {
        cluster.unreachable().forEach(name -> add(Severity.WARNING, "cluster node " + name + " is unreachable"));
        for (PeerReport peer : cluster.peers()) {
            if (!peer.via().isEmpty()) {
                add(Severity.WARNING, "cluster node " + peer.name() + " is relayed through " + Words.list(peer.via()));
            }
            if (peer.clockAhead()) {
                add(
                        Severity.WARNING,
                        "the clock of cluster node " + peer.name() + " is more than an hour ahead of this node's,"
                                + " so its sessions are refused; correct the wrong clock");
            }
        }
    }

    private void ofListener(ListenerReport listener) {
        if (listener.paused()) {
            found.add(ProblemReport.of(Severity.WARNING, ListenerReport.pausedProblem(listener.name()))
                    .withImpact(Severity.CRITICAL));
        }
        if (listener.http3Problem() != null) {
            add(
                    Severity.WARNING,
                    "listener " + listener.name() + ": HTTP/3 is off, because the QUIC library cannot be loaded: "
                            + listener.http3Problem());
        }
    }

    private void ofPool(PoolReport pool) {
        Condition condition = Condition.ofPool(pool);
        Severity severity = condition.severity();
        List<String> backups = pool.zones().stream()
                .filter(zone -> zone.tier() > 0 && hasTraffic(zone))
                .map(ZoneReport::name)
                .toList();
        if (severity == Severity.WARNING && !backups.isEmpty()) {
            found.add(onBackups(pool, condition.words() + "; served by " + Words.list(backups))
                    .survivable()
                    .following(ZoneCauses.suspects(pool, zone -> zone.tier() == 0)));
        } else if (severity != null) {
            String count = "; " + pool.availability() + " endpoints are available";
            List<Topic> suspects = new ArrayList<>(ZoneCauses.suspects(pool, zone -> true));
            suspects.add(Kind.POOL_WEAKENED.of(pool.name()));
            ProblemReport problem = inPool(pool, "service", severity, condition.words() + count)
                    .following(suspects)
                    .explaining(severity == Severity.CRITICAL ? List.of(Kind.POOL_LOST.of(pool.name())) : List.of());
            found.add(routedPools().contains(pool.name()) && !stillServes(pool) ? problem : problem.survivable());
        }
    }

    /** The health check may be wrong, or the cache may cover the errors. */
    private static boolean stillServes(PoolReport pool) {
        OutcomeReport recent = OutcomeReport.orNone(pool.recent());
        return (recent.covered() > 0 || (pool.mode() == Mode.PANIC && recent.served() > 0)) && !recent.manyUnserved();
    }

    static boolean hasTraffic(ZoneReport zone) {
        return zone.endpoints().stream().anyMatch(endpoint -> endpoint.share() > 0);
    }

    private static ProblemReport onBackups(PoolReport pool, String words) {
        List<ZoneReport> primaries =
                pool.zones().stream().filter(zone -> zone.tier() == 0).toList();
        boolean allMoved = primaries.stream().noneMatch(CoreProblems::hasTraffic);
        if (pool.heldBack()) {
            String phase = allMoved ? "; the primary zones wait for their traffic" : "; traffic returns step by step";
            ProblemReport problem = inPool(pool, "backups", Severity.RECOVERING, words + phase);
            return pool.mayFailBack() ? problem.offering("failback", pool.name(), null, null) : problem;
        }
        ProblemReport problem = inPool(pool, "backups", allMoved ? Severity.CRITICAL : Severity.WARNING, words);
        List<ZoneReport> weak = primaries.stream()
                .filter(zone -> zone.available() < zone.endpoints().size())
                .toList();
        return weak.size() == 1 && ZoneCauses.isDown(weak.get(0))
                ? problem.offering("drain", pool.name(), weak.get(0).name(), null)
                : problem;
    }

    private static ProblemReport inPool(PoolReport pool, String kind, Severity severity, String words) {
        return new ProblemReport(
                kind + " " + pool.name(), severity, "pool " + pool.name() + ": " + words, pool.name(), null);
    }

    private void ofEndpoints(PoolReport pool) {
        List<ProblemReport> failing = new ArrayList<>();
        for (EndpointReport endpoint : pool.endpoints()) {
            Condition condition = Condition.ofEndpoint(endpoint);
            Severity severity = condition.severity();
            if (severity != null && severity != Severity.MANUAL) {
                String name = pool.name() + "/" + endpoint.name();
                String id = "endpoint " + name + " " + endpoint.zone();
                Topic address = Kind.ENDPOINT_LOST.of(endpoint.name());
                failing.add(new ProblemReport(id, severity, name + ": " + condition.words(), pool.name(), null)
                        .offering("drain", pool.name(), endpoint.zone(), endpoint.name())
                        .survivable()
                        .explaining(List.of(
                                address,
                                Kind.ZONE_WEAKENED.of(pool.name(), endpoint.zone()),
                                Kind.POOL_WEAKENED.of(pool.name())))
                        .following(List.of(
                                Kind.ZONE_LOST.of(pool.name(), endpoint.zone()),
                                ZoneCauses.isDrilled(endpoint) ? Topic.DRILL : address)));
            }
        }
        if (failing.size() <= MAX_ENDPOINTS) {
            found.addAll(failing);
            return;
        }
        ProblemReport worst = Collections.min(failing, Comparator.comparing(ProblemReport::severity));
        String words = failing.size() + " of " + pool.endpoints().size() + " endpoints are not up; for example, ";
        found.add(inPool(pool, "endpoints", worst.severity(), words + worst.text())
                .with(worst.relations())
                .explaining(failing.stream()
                        .flatMap(each -> each.relations().explains().stream())
                        .toList()));
    }

    private void ofOverride(OverrideReport override) {
        String pool = Objects.requireNonNullElse(override.pool(), "all pools");
        String what = override.endpoint() != null
                ? pool + "/" + override.endpoint()
                : "zone " + override.zone() + " of " + pool;
        String wish = override.state() == null && override.weight() != null
                ? "weight " + override.weight()
                : Words.word(override.state());
        String text = what + ": " + wish + Words.whoAndWhy(override.until(), override.by(), override.reason())
                + Words.where(override.scope(), override.node());
        found.add(ProblemReport.of(Severity.MANUAL, text)
                .offering("restore", override.pool(), override.zone(), override.endpoint())
                .explaining(zones.closedBy(override)));
    }

    private void ofHold(HoldReport hold, boolean poolServes) {
        String text = "pool " + hold.pool() + ": tier " + hold.tier() + " is held until a failback, since "
                + Words.instant(hold.at()) + Words.where(hold.scope(), hold.node())
                + (hold.unused() ? " (no client has used the backup yet)" : "")
                + (poolServes || hold.unused()
                        ? "; to end it, run"
                        : "; no later tier can serve, so repair one, or give up its writes with")
                + " millrace ctl failback " + hold.pool();
        if (!poolServes && !hold.unused()) {
            found.add(ProblemReport.of(Severity.CRITICAL, text));
            return;
        }
        found.add(ProblemReport.of(Severity.MANUAL, text)
                .following(List.of(Kind.POOL_RECOVERED.of(hold.pool()), Kind.POOL_WEAKENED.of(hold.pool()))));
    }

    private void add(Severity severity, String text) {
        found.add(ProblemReport.of(severity, text).survivable());
    }
}
