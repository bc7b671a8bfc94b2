package io.millrace.proxy.node.cluster;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.zone.ServiceAnswer;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.gtm.zone.ServiceResolver;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.tier.Selection;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.backend.session.PoolTables;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.feature.gtm.GtmConfig;
import io.millrace.proxy.feature.gtm.GtmDecisions;
import io.millrace.proxy.feature.policy.ratelimit.SimulatedLimits;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.proxy.net.loop.SimulatedWorkers;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.engine.Detection;
import io.millrace.sessionsync.gossip.GossipTiming;
import io.millrace.sessionsync.gossip.Network;
import io.millrace.sessionsync.gossip.PeerLink;
import io.millrace.sessionsync.gossip.Router;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.shared.NodeReports;
import io.millrace.sessionsync.table.Pace;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** One process of a {@link SimulatedSite}: the parts of a {@code Node} that decide, wired as it wires them. */
final class SimulatedBalancer implements Network {

    /** That of {@code detection: lan}. */
    private static final GossipTiming TIMING = new GossipTiming(100, 1_450, 250, 1_000);

    final int index;
    final Member member;
    final Worker worker;

    private final SimulatedSite site;
    private final Config config;
    private final Clocks clocks;
    private final EmbeddedChannel healthLoop = new EmbeddedChannel();
    private final EmbeddedChannel decisionsLoop = new EmbeddedChannel();
    private final NodeHealth health;
    private final NodeDecisions decisions;
    private final GtmDecisions gtm;
    private final Recovery recovery;
    private final Router router;
    private final Replica replica;
    private List<Member> contacts = List.of();
    private Pools pools;
    private Map<String, ServiceResolver> resolvers = Map.of();
    private boolean serving;

    SimulatedBalancer(SimulatedSite site, int index, Config config, long incarnation) {
        this.site = site;
        this.index = index;
        this.config = config;
        healthLoop.freezeTime();
        decisionsLoop.freezeTime();
        clocks = new Clocks(
                () -> TimeUnit.MILLISECONDS.toNanos(site.nowMillis),
                () -> Instant.ofEpochMilli(1_800_000_000_000L + site.nowMillis));
        member = new Member(config.node().name(), incarnation);
        worker = SimulatedWorkers.on(clocks.monotonic());
        pools = Pools.none(1, site.random.nextLong());
        SimulatedProbes probes = new SimulatedProbes(site, index, new Wire(healthLoop.eventLoop(), null, null));
        health = new NodeHealth(List.of(worker), probes, clocks, site.random.nextLong(), 1_000);
        decisions = new NodeDecisions(config, health, null, decisionsLoop.eventLoop(), clocks);
        gtm = new GtmDecisions(decisions, health);
        decisions.store().open();
        CutOffWatch cutOff = new CutOffWatch(List.of(worker), Detection.LAN);
        router = new Router(
                member, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1 + index), this, TIMING, links -> {
                    cutOff.update(links, clocks.nowNanos());
                    onLinks(links);
                });
        long readyWithinNanos = config.cluster().readyWithin().toNanos();
        Settings settings = new Settings(
                member,
                PoolTables.shapes(config.pools()),
                1_024,
                TimeUnit.SECONDS.toNanos(5),
                readyWithinNanos,
                incarnation);
        replica = new Replica(settings, router, record -> {}, Pace.UNBROKEN);
        router.deliverTo(replica);
        replica.share(decisions.store().shared());
        recovery = new Recovery(
                decisions, List.of(gtm), health, List.of(worker), replica, config.cluster(), () -> serving, () -> true);
        router.onMembers(
                site.nodes().stream()
                        .filter(other -> site.linked(index, other.index))
                        .map(other -> other.member)
                        .toList(),
                clocks.nowNanos());
    }

    private void onLinks(List<PeerLink> links) {
        recovery.onLinks(links);
    }

    void step() {
        if (site.nowMillis % 500 == 0) {
            site.nodes().stream()
                    .filter(other -> other.index != index && site.linked(other.index, index))
                    .forEach(other -> addContact(other.member));
        }
        router.turn(clocks.nowNanos());
        replica.turn(clocks.nowNanos(), clocks.wall().millis());
        for (EmbeddedChannel loop : List.of(healthLoop, decisionsLoop)) {
            loop.advanceTimeBy(SimulatedSite.STEP_MILLIS, TimeUnit.MILLISECONDS);
            loop.runScheduledPendingTasks();
            loop.runPendingTasks();
        }
        if (!serving && replica.state().ready() && decisions.store().shared().synced()) {
            serve();
        }
    }

    private void serve() {
        PoolTables tables = new PoolTables(replica, 1, HashSecret.of("site", 1), clocks.monotonic());
        pools = pools.next(
                config.pools(), null, Map.of(), pools.cookies(), tables.seats(tables.of(config.pools())), Map.of());
        health.apply(pools.all(), List.of());
        recovery.onPools(config, pools.all());
        pools.activate(clocks.monotonic().getAsLong());
        if (GtmConfig.of(config) != null) {
            TrafficManager manager = new TrafficManager(
                    health.wire(), health.prober(), clocks.monotonic(), clocks.wall(), site.random.nextLong(), 1_000);
            try {
                TrafficManager.Prepared traffic =
                        manager.prepare(GtmConfig.of(config).traffic());
                gtm.commitTraffic(manager, traffic, GtmConfig.of(config).downQuorum());
                resolvers = traffic.resolvers();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        serving = true;
    }

    /** Starts the node's cluster limits, and with them its rounds. */
    SimulatedLimits startLimits() {
        return new SimulatedLimits(config, reports(), decisionsLoop.eventLoop(), clocks);
    }

    NodeReports reports() {
        return decisions.store().shared().reports();
    }

    boolean serving() {
        return serving;
    }

    boolean ready() {
        return serving && recovery.problem() == null;
    }

    Pool pool(String name) {
        return pools.named(name);
    }

    /** The tier that gets all new traffic of a pool; -1 if none does. */
    int tier(String pool) {
        return health.pools().stream()
                .filter(status -> status.name().equals(pool))
                .mapToInt(status -> status.selection().parts().indexOf(Selection.WHOLE))
                .findFirst()
                .orElse(-1);
    }

    /** Answers a resolver's query for a service. */
    String query(String service, String resolver) {
        ServiceAnswer answer = new ServiceAnswer();
        InetAddress source = NetUtil.createInetAddressFromIpAddressString(resolver);
        resolvers.get(service).resolve(ServiceQuery.of(ServiceQuery.Type.A, source, 0), answer);
        return answer.failed() ? "SERVFAIL" : NetUtil.bytesToIpAddress(answer.address(0));
    }

    /** Runs {@code ctl failback} or {@code ctl gtm failback}. */
    void failBack(String poolOrService) {
        Origin origin = new Origin("operator", "", "", clocks.wall().instant());
        try {
            var unused = resolvers.containsKey(poolOrService)
                    ? gtm.trafficHolds().failBack(new OverrideTarget.Policies(poolOrService, null), origin, null)
                    : decisions.holds().failBack(poolOrService, origin, null);
        } catch (DecisionRefusedException e) {
            site.check(
                    false, () -> "lb-" + index + " refused the failback of " + poolOrService + ": " + e.getMessage());
        }
    }

    void receive(Member from, byte[] frame) {
        addContact(from);
        router.onFrame(
                from, frame, 0, frame.length, clocks.nowNanos(), clocks.wall().millis());
    }

    private void addContact(Member other) {
        if (!contacts.contains(other)) {
            contacts = Stream.concat(contacts.stream(), Stream.of(other)).toList();
        }
    }

    @Override
    public List<Member> contacts() {
        return contacts;
    }

    @Override
    public void connect(Member other, InetSocketAddress address) {
        addContact(other);
    }

    @Override
    public boolean send(Member to, Lane lane, byte[] frame) {
        site.send(this, to, frame);
        return true;
    }

    void close() {
        health.close();
    }
}
