package io.millrace.proxy.node.admin;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.healthcheck.schedule.CheckStatus;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.config.include.IncludedFile;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.config.value.PortRange;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.decision.PoolOverrides;
import io.millrace.proxy.control.report.AgentCheckReport;
import io.millrace.proxy.control.report.BandwidthGroupReport;
import io.millrace.proxy.control.report.ClusterReport;
import io.millrace.proxy.control.report.ConfigReport;
import io.millrace.proxy.control.report.EndpointReport;
import io.millrace.proxy.control.report.EndpointReport.ProbeReport;
import io.millrace.proxy.control.report.EventReport;
import io.millrace.proxy.control.report.HoldReport;
import io.millrace.proxy.control.report.HolderReport;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.control.report.InForce.BoundListener;
import io.millrace.proxy.control.report.LatencyReport;
import io.millrace.proxy.control.report.ListenerReport;
import io.millrace.proxy.control.report.ListenerReport.RouteReport;
import io.millrace.proxy.control.report.NodeReport;
import io.millrace.proxy.control.report.OverrideReport;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.control.report.PoolReport.TierReport;
import io.millrace.proxy.control.report.PoolReport.ZoneReport;
import io.millrace.proxy.control.report.ProblemReport;
import io.millrace.proxy.control.report.ReadyReport;
import io.millrace.proxy.control.report.RecentFailures;
import io.millrace.proxy.control.report.ReloadReport;
import io.millrace.proxy.control.report.SessionsReport;
import io.millrace.proxy.control.report.StateReport;
import io.millrace.proxy.control.report.StatusReport;
import io.millrace.proxy.control.store.MissingStateDirectory;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.quic.QuicRouter;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.NodeFigures;
import io.millrace.proxy.node.Versions;
import io.millrace.proxy.node.cluster.NodeCluster;
import io.millrace.proxy.node.cluster.Recovery;
import io.millrace.proxy.node.reload.Reloads;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.traffic.listener.Listener;
import io.millrace.sessionsync.table.SessionTable;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Who looks at a node and tells what is there. Threading: any thread but a worker; it may wait for the health thread. */
public final class Reporter {

    private static final int EVENTS_SHOWN = 100;

    /** The health thread reads so many in a few milliseconds. */
    private static final int POOLS_AT_ONCE = 512;

    private final Node node;
    private volatile List<String> frozenReasons;
    private final ReloadRoutes reloading;
    private final RecentFailures failures = new RecentFailures();
    private final long startedNanos = NanoClock.now();

    public Reporter(Node node, ReloadRoutes reloading) {
        this.node = node;
        this.reloading = reloading;
    }

    /** The response to {@code GET /status}. */
    record Status(
            @JsonUnwrapped StatusReport core, @JsonAnyGetter Map<String, Object> features) {}

    /** {@code pace} runs after each pool. */
    Status status(boolean masked, Runnable pace) {
        Map<String, Object> members = new LinkedHashMap<>();
        List<ProblemReport> problems = new ArrayList<>();
        StatusMember.all().forEach(member -> add(member, members, problems));
        if (!node.decisions().store().view().active().isEmpty()) {
            node.context()
                    .supplied(MissingStateDirectory.class)
                    .forEach(missing -> problems.add(ProblemReport.of(ProblemReport.Severity.WARNING, missing.problem())
                            .survivable()));
        }
        return new Status(
                core(masked, pace).withProblems(problems, node.problems().problems()), members);
    }

    private <T> void add(StatusMember<T> member, Map<String, Object> members, List<ProblemReport> problems) {
        T report = member.read(node.context());
        if (report != null) {
            members.put(member.name(), report);
            problems.addAll(member.problems(report));
        }
    }

    private StatusReport core(boolean masked, Runnable pace) {
        ReloadReport lastReload = ReloadReport.ofOrNull(reloading.reloads().lastOrNull());
        InForce inForce = node.inForce();
        NodeFigures figures = node.figures();
        return new StatusReport(
                WallClock.source().instant(),
                TimeUnit.NANOSECONDS.toMillis(NanoClock.now() - startedNanos),
                node(inForce),
                inForce.listeners().stream()
                        .map(listener -> listener(listener, figures))
                        .toList(),
                pools(figures, pool -> true, pace),
                blockedChecks(),
                BandwidthGroupReport.of(inForce.listeners()),
                overrides(),
                holds(),
                StateReport.of(node.decisions().directory()),
                events(0, EVENTS_SHOWN),
                sessions(),
                clusterOrNull(),
                masked && lastReload != null ? lastReload.masked() : lastReload,
                reloading.status(),
                node.warmUp(),
                null,
                null);
    }

    private List<String> blockedChecks() {
        List<String> messages = new ArrayList<>();
        String blocked = " cannot be checked, so a failure would go unnoticed: ";
        node.health().blockedChecks().forEach((pool, reason) -> messages.add("pool " + pool + blocked + reason));
        for (FeaturePart part : node.context().parts(FeaturePart.class)) {
            part.blockedChecks().forEach((subject, reason) -> messages.add(subject + blocked + reason));
        }
        return messages;
    }

    private NodeReport node(InForce inForce) {
        return new NodeReport(
                inForce.config().node().name(),
                inForce.config().node().zone(),
                Versions.ofMillrace(),
                ready(),
                node.admission().open(),
                node.admission().limit());
    }

    public ReadyReport ready() {
        return ready(List.of());
    }

    /** Ready only if all of {@code pools} can serve too. Waits for no other thread. */
    public ReadyReport ready(List<Pool> pools) {
        List<String> frozen = frozenReasons;
        List<String> reasons = frozen == null ? nodeReasons() : new ArrayList<>(frozen);
        for (Pool pool : pools) {
            if (!pool.canServe()) {
                reasons.add("pool " + pool.name() + " has no healthy endpoint in service");
            } else if (node.problems().servesNobody(pool)) {
                reasons.add("pool " + pool.name() + " serves nearly none of its clients");
            }
        }
        return ReadyReport.of(reasons);
    }

    /** The old process of an upgrade leaves its cluster and stops, but the node stays as ready as it was. */
    void freezeReadiness(boolean frozen) {
        frozenReasons = frozen ? nodeReasons() : null;
    }

    private List<String> nodeReasons() {
        List<String> reasons = new ArrayList<>();
        if (node.stage() != Node.Stage.SERVING) {
            reasons.add(node.stage().name().toLowerCase(Locale.ROOT));
        }
        NodeCluster cluster = node.clusterOrNull();
        if (cluster != null && !cluster.ready()) {
            reasons.add("cluster: " + cluster.state().reason());
        }
        Recovery recovery = node.recoveryOrNull();
        String problem = recovery == null ? null : recovery.problem();
        if (problem != null) {
            reasons.add(problem);
        }
        node.context().parts(FeaturePart.class).stream()
                .map(FeaturePart::unreadyReason)
                .filter(Objects::nonNull)
                .forEach(reasons::add);
        return reasons;
    }

    private ListenerReport listener(BoundListener bound, NodeFigures figures) {
        Listener listener = bound.listener();
        boolean datagrams = listener.protocol() == Protocol.UDP;
        return new ListenerReport(
                listener.name(),
                listener.protocol(),
                PortRange.texts(bound.addresses(), bound.config().ranges(), IpLiteral::textWithPort),
                routes(bound.config()),
                listener.clients(),
                listener.forwards() ? Integer.valueOf(listener.forwardedOpen().intValue()) : null,
                datagrams
                        ? listener.udpCounters().opened().sum()
                        : listener.accepted().sum(),
                listener.refused().sum(),
                listener.paused(),
                listener.httpCounters().exchanges().sum(),
                listener.httpCounters().failures().values().stream()
                        .mapToLong(LongAdder::sum)
                        .sum(),
                unserved(listener.outcomes()),
                LatencyReport.ofOrNull(figures.listener(listener.name())),
                bound.config().http3() ? QuicRouter.unavailability() : null,
                node.problems().recent(listener.outcomes()));
    }

    /** A view, so that each of thousands of reports is garbage as soon as it is written. */
    private static List<RouteReport> routes(ListenerConfig listener) {
        List<RouteConfig> routes = listener.pool() != null
                ? List.of(new RouteConfig(null, null, listener.pool()))
                : Stream.concat(listener.passthrough().stream(), listener.routes().stream())
                        .toList();
        return new AbstractList<>() {
            @Override
            public RouteReport get(int index) {
                return RouteReport.of(routes.get(index));
            }

            @Override
            public int size() {
                return routes.size();
            }
        };
    }

    /** In the order of the configuration. {@code pace} runs after each pool. */
    public List<PoolReport> pools(Predicate<Pool> wanted, Runnable pace) {
        return pools(node.figures(), wanted, pace);
    }

    private List<PoolReport> pools(NodeFigures figures, Predicate<Pool> wanted, Runnable pace) {
        List<PoolReport> pools = new ArrayList<>();
        List<Pool> all = node.inForce().pools().stream().filter(wanted).toList();
        for (int from = 0; from < all.size(); from += POOLS_AT_ONCE) {
            List<Pool> some = all.subList(from, Math.min(all.size(), from + POOLS_AT_ONCE));
            Map<String, PoolStatus> statuses = new HashMap<>();
            node.health()
                    .pools(some.stream().map(Pool::name).toList())
                    .forEach(status -> statuses.put(status.name(), status));
            for (Pool pool : some) {
                pools.add(pool(pool, statuses.get(pool.name()), figures));
                pace.run();
            }
        }
        return pools;
    }

    /** Null for one that is not there. */
    public PoolReport poolOrNull(String name) {
        return pools(pool -> pool.name().equals(name), () -> {}).stream()
                .findFirst()
                .orElse(null);
    }

    private PoolReport pool(Pool pool, PoolStatus status, NodeFigures figures) {
        Map<String, MemberStatus> members = new HashMap<>();
        if (status != null) {
            status.members().forEach(member -> members.put(member.plan().name(), member));
        }
        PoolConfig config = pool.config();
        List<ZoneReport> zones = config.zones().stream()
                .map(zone -> zone(zone, pool, members, figures))
                .toList();
        long unavailable = pool.counters().unavailable().sum();
        return new PoolReport(
                pool.name(),
                config.balance(),
                status == null ? null : status.selection().mode(),
                status != null && status.heldBack(),
                status != null && status.mayFailBack(),
                tiers(pool, status),
                zones,
                unavailable,
                unserved(pool.counters().outcomes()),
                pool.counters().connectFailovers().sum(),
                pool.counters().replays().sum(),
                LatencyReport.ofOrNull(figures.pool(pool.name())),
                failures.percent(
                        pool.name(),
                        unavailable + sum(zones, EndpointReport::exchanges),
                        unavailable + sum(zones, EndpointReport::failures),
                        NanoClock.now()),
                node.problems().recent(pool.counters().outcomes()));
    }

    private static long unserved(OutcomeCounts counts) {
        return counts.count(Outcome.FAILED) + counts.count(Outcome.ABANDONED) + counts.count(Outcome.SHED);
    }

    private static long sum(List<ZoneReport> zones, ToLongFunction<EndpointReport> counter) {
        return zones.stream()
                .flatMap(zone -> zone.endpoints().stream())
                .mapToLong(counter)
                .sum();
    }

    private static List<TierReport> tiers(Pool pool, PoolStatus status) {
        long[] picks = pool.picksByTier();
        return pool.config().zones().stream()
                .map(ZoneConfig::tier)
                .distinct()
                .sorted()
                .map(tier -> new TierReport(
                        tier,
                        status == null ? 0 : 100 * status.selection().share(tier),
                        tier < picks.length ? picks[tier] : 0))
                .toList();
    }

    private ZoneReport zone(ZoneConfig zone, Pool pool, Map<String, MemberStatus> members, NodeFigures figures) {
        List<EndpointReport> endpoints = new ArrayList<>();
        for (int i = 0; i < pool.endpoints().size(); i++) {
            Endpoint endpoint = pool.endpoints().get(i);
            MemberStatus member = members.get(endpoint.identity().nameInPool());
            if (member != null && endpoint.identity().zone().equals(zone.name())) {
                endpoints.add(endpoint(
                        endpoint,
                        pool.plan().members().get(i),
                        member,
                        LatencyReport.ofOrNull(figures.endpoint(endpoint))));
            }
        }
        int available = (int) endpoints.stream()
                .filter(endpoint -> endpoint.availability() == Availability.AVAILABLE)
                .count();
        return new ZoneReport(zone.name(), zone.role(), zone.tier(), available, endpoints);
    }

    private EndpointReport endpoint(
            Endpoint endpoint, MemberPlan configured, MemberStatus member, LatencyReport latencyOrNull) {
        MemberPlan plan = member.plan();
        return new EndpointReport(
                endpoint.identity().hostAndPort(),
                endpoint.identity().zone(),
                plan.admin(),
                plan.weight(),
                plan.admin() == configured.admin() ? null : configured.admin(),
                plan.weight() == configured.weight() ? null : configured.weight(),
                member.health(),
                TimeUnit.NANOSECONDS.toMillis(member.healthForNanos()),
                member.ejection(),
                member.ejectedBecause().isEmpty() ? null : member.ejectedBecause(),
                member.drilled() ? Boolean.TRUE : null,
                member.availability(),
                100 * member.share(),
                member.warmPercent(),
                endpoint.inFlight(),
                endpoint.exchanges().sum(),
                endpoint.ok(),
                endpoint.traffic().gatewayFailures()
                        + endpoint.forwarded().failed().sum(),
                endpoint.traffic().appFailures(),
                endpoint.tally().bytesIn(),
                endpoint.tally().bytesOut(),
                latencyOrNull,
                endpoint.connects().sum(),
                endpoint.connectFailures().sum(),
                probeOrNull(member.check()),
                AgentCheckReport.of(member.agent()),
                node.problems().recentIfAny(endpoint.tally().outcomes()),
                null);
    }

    private static ProbeReport probeOrNull(CheckStatus check) {
        return check == null
                ? null
                : new ProbeReport(
                        check.lastResult() == null ? null : check.lastResult().toString(),
                        check.lastDurationNanos() / 1_000 / 1_000.0,
                        check.contrary());
    }

    /** The tables of all pools that have one. */
    public List<SessionsReport> sessions() {
        Map<String, List<SessionTable>> tables = node.sessions();
        return node.inForce().pools().stream()
                .filter(pool -> remembers(pool) && tables.containsKey(pool.name()))
                .map(pool -> sessions(pool, tables.get(pool.name())))
                .toList();
    }

    /** In the middle of a reload there may be a table already, or still, where the pool in force has none. */
    private static boolean remembers(Pool pool) {
        return pool.config().affinity() != null && pool.config().affinity().table() != null;
    }

    private static SessionsReport sessions(Pool pool, List<SessionTable> tables) {
        return new SessionsReport(
                pool.name(),
                pool.config().affinity().table().on(),
                tables.stream().mapToLong(SessionTable::size).sum(),
                tables.stream()
                        .mapToLong(table -> table.shape().maximumEntries())
                        .sum(),
                tables.stream().mapToLong(SessionTable::evictions).sum(),
                tables.stream().mapToLong(SessionTable::memoryBytes).sum());
    }

    /** In the order in which they were said. */
    public List<OverrideReport> overrides() {
        List<PoolOverrides.Active> active = node.decisions().overrides().active();
        Set<String> overridden =
                active.stream().map(each -> each.override().scope().pool()).collect(Collectors.toSet());
        Map<Scope, Scope> present = new HashMap<>();
        node.inForce().pools().stream()
                .filter(pool -> overridden.contains(pool.name()))
                .flatMap(pool -> pool.endpoints().stream().map(each -> Scope.ofMember(pool.name(), each.nameInPool())))
                .forEach(scope -> present.putIfAbsent(scope.target(), scope));
        return active.stream()
                .map(each -> {
                    Scope scope = each.override().scope();
                    return OverrideReport.of(each, present.getOrDefault(scope.target(), scope));
                })
                .toList();
    }

    /** Oldest first. */
    public List<HoldReport> holds() {
        return node.decisions().holds().active().stream().map(HoldReport::of).toList();
    }

    /** The latest {@code most} events with a sequence above {@code after}, oldest first. */
    public List<EventReport> events(long after, int most) {
        List<EventReport> events = node.health().transitions().stream()
                .filter(transition -> transition.sequence() > after)
                .map(EventReport::of)
                .toList();
        return events.subList(Math.max(0, events.size() - most), events.size());
    }

    /** Null for a node without one. */
    public ClusterReport clusterOrNull() {
        NodeCluster cluster = node.clusterOrNull();
        return cluster == null
                ? null
                : new ClusterReport(
                        node.inForce().config().cluster().name(),
                        cluster.engine().members(),
                        cluster.state().ready(),
                        cluster.state().reason(),
                        PeerReports.reachable(cluster),
                        PeerReports.unreachable(cluster),
                        HolderReport.all(node.decisions()),
                        digests());
    }

    private List<ClusterReport.DigestReport> digests() {
        List<ClusterReport.DigestReport> digests = new ArrayList<>();
        new TreeMap<>(node.sessions()).forEach((pool, tables) -> {
            long sum = tables.stream().mapToLong(SessionTable::root).sum();
            digests.add(new ClusterReport.DigestReport(pool, HexFormat.of().toHexDigits(sum)));
        });
        return digests;
    }

    public ConfigReport config() {
        Reloads reloads = reloading.reloads();
        ConfigReader.Valid running = reloads.running();
        return new ConfigReport(
                running.text().file(),
                running.text().sha256(),
                running.text().withoutSecrets(),
                overrides(),
                ReloadReport.ofOrNull(reloads.lastOrNull()),
                running.text().included().stream().map(IncludedFile::name).toList());
    }
}
