package io.millrace.proxy.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.node.cluster.SimulatedSite.Failure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Pools and sessions of several nodes, while nodes are cut off and return and backends fail and recover. */
final class ClusterSimulationTest {

    private static final List<String> DATABASES = List.of("db-0", "db-1", "db-2", "db-3");
    private static final int STICKY_CLIENTS = 12;

    /** Longer than the slowest check of a DOWN endpoint, plus the hold-down of the pool {@code auto}. */
    private static final long SETTLE_MILLIS = 25_000;

    @AutoClose
    private SimulatedSite site;

    /** The databases whose clients are on the standby for a real failure. */
    private final Set<String> held = new HashSet<>();

    private final Set<String> failingBack = new HashSet<>();
    private final Map<String, String> lastServedBy = new HashMap<>();
    private final Map<Integer, String> sessions = new HashMap<>();
    private long lastServedMillis;

    private static String leader(String pool) {
        return "10.1.0." + (DATABASES.indexOf(pool) + 1);
    }

    private static String standby(String pool) {
        return "10.2.0." + (DATABASES.indexOf(pool) + 1);
    }

    private void start(long seed, int size, String track) {
        start(seed, size, track, UnaryOperator.identity());
    }

    private void start(long seed, int size, String track, UnaryOperator<String> edit) {
        String databases = DATABASES.stream()
                .map(pool -> twoZones(pool, leader(pool), standby(pool), "failback: manual"))
                .collect(Collectors.joining());
        site = new SimulatedSite(
                seed,
                size,
                edit.apply(
                        """
                ha: { addresses: [ 192.0.2.10 ]%s }
                listeners:
                  - { name: web, bind: ":80", protocol: tcp, pool: web }
                  - { name: db-0, bind: ":5430", protocol: tcp, pool: db-0 }
                  - { name: db-1, bind: ":5431", protocol: tcp, pool: db-1 }
                  - { name: db-2, bind: ":5432", protocol: http, pool: db-2 }
                pools:
                  - name: web
                    health-check: { type: tcp }
                    affinity: { table: { on: source, size: 1000 } }
                    endpoints: [ "10.3.0.1:80", "10.3.0.2:80", "10.3.0.3:80" ]
                """.formatted(track) + databases + twoZones("auto", "10.4.0.1", "10.4.0.2", "hold-down: 10s")));
    }

    private static String twoZones(String pool, String primary, String backup, String failback) {
        return """
                  - name: %s
                    health-check: { type: tcp }
                    failover: { overprovisioning: off, %s }
                    zones:
                      - { name: a, endpoints: [ "%s:5432" ] }
                      - { name: b, role: backup, endpoints: [ "%s:5432" ] }
                """.formatted(pool, failback, primary, backup);
    }

    /** Steady clients of the virtual address, which fail the test when they reach the wrong backend. */
    private void startClients() {
        for (String pool : DATABASES) {
            site.every(
                    70,
                    () -> throughAddress(pool, 0, backend -> {
                        String before = lastServedBy.put(pool, backend);
                        boolean right = backend.equals(leader(pool))
                                ? !held.contains(pool) || !standby(pool).equals(before)
                                : held.contains(pool);
                        site.check(
                                right || failingBack.contains(pool),
                                () -> "a client of " + pool + " reached " + backend);
                    }));
        }
        site.every(30, () -> {
            int client = site.random.nextInt(STICKY_CLIENTS);
            throughAddress("web", client, backend -> {
                lastServedMillis = site.nowMillis;
                String first = sessions.computeIfAbsent(client, unbound -> backend);
                site.check(first.equals(backend), () -> "client " + client + " moved from " + first + " to " + backend);
            });
        });
        site.await("each client has a session", 10_000, () -> sessions.size() == STICKY_CLIENTS);
        site.pass(100);
    }

    private void throughAddress(String pool, int client, Consumer<String> onServed) {
        SimulatedBalancer holder = site.holder();
        if (holder != null) {
            // A database may act on a request whose client is gone. For a sticky client, only responses count.
            SimulatedConnection.open(site, holder, pool, client, backend -> {
                if (DATABASES.contains(pool) || site.hasAddress(holder.index)) {
                    onServed.accept(backend);
                }
            });
        }
    }

    private @Nullable String connect(int node, String pool, int client) {
        List<String> served = new ArrayList<>();
        SimulatedConnection.open(site, site.node(node), pool, client, served::add);
        site.pass(200);
        return served.isEmpty() ? null : served.get(0);
    }

    private void awaitAgreement() {
        site.await(
                "all nodes are ready and agree",
                SETTLE_MILLIS,
                () -> site.nodes().stream()
                        .allMatch(node -> node.ready()
                                && DATABASES.stream()
                                        .allMatch(pool -> node.tier(pool) == (held.contains(pool) ? 1 : 0))));
    }

    private void awaitService(long withinMillis) {
        long sinceMillis = site.nowMillis;
        site.await("a ready node serves", withinMillis, () -> lastServedMillis > sinceMillis);
    }

    static LongStream fewSeeds() {
        return LongStream.rangeClosed(1, 3);
    }

    static LongStream manySeeds() {
        return LongStream.rangeClosed(4, Long.getLong("millrace.simulation.seeds", 200));
    }

    @ParameterizedTest
    @MethodSource("fewSeeds")
    void noReturnDoesHarm(long seed) {
        start(
                seed,
                2 + (int) (seed % 3),
                "",
                file -> seed % 4 < 2 ? file : file.replace("tcp, pool: web", "http, pool: web"));
        site.ecmp = seed % 2 == 0;
        startClients();
        for (int episode = 0; episode < 6; episode++) {
            disturb();
            awaitAgreement();
            site.pass(3_000);
            awaitAgreement();
            awaitService(2_000);
            if (!held.isEmpty() && site.random.nextInt(3) == 0) {
                failBack(held.iterator().next());
            }
        }
    }

    @Tag("soak")
    @ParameterizedTest
    @MethodSource("manySeeds")
    void noReturnDoesHarmWithManySeeds(long seed) {
        noReturnDoesHarm(seed);
    }

    private void disturb() {
        SimulatedBalancer holder = site.holder();
        int node = holder != null && site.random.nextBoolean() ? holder.index : site.random.nextInt(site.size);
        long millis = 100L * (1 + site.random.nextInt(site.random.nextBoolean() ? 60 : 250));
        String pool = DATABASES.get(site.random.nextInt(DATABASES.size()));
        switch (site.random.nextInt(7)) {
            case 0, 1 -> cutOff("is detached", site.detached, node, millis);
            // A loss of 1 to 2 s times connects out before any check has failed. It looks like a failure of the
            // endpoint.
            case 2 ->
                cutOff("loses its backends", site.withoutBackends, node, millis < 1_000 ? millis : millis + 1_000);
            case 3 -> {
                IntStream.range(0, 1 + site.random.nextInt(2 * site.size))
                        .forEach(cut -> site.cutLinks.add(
                                List.of(site.random.nextInt(site.size), site.random.nextInt(site.size))));
                site.note("links are cut: " + site.cutLinks);
                site.pass(millis);
                awaitService(2_000);
                site.heal();
            }
            case 4 -> {
                site.note("lb-" + node + " restarts");
                site.kill(node);
                site.pass(millis);
                site.start(node);
            }
            case 5 -> {
                site.note("lb-" + node + " is detached");
                site.detached.add(node);
                site.pass(4_000);
                failLeader(pool);
                site.heal();
            }
            default -> {
                site.note("lb-" + node + " dies with a leader");
                site.kill(node);
                failLeader(pool);
                site.start(node);
            }
        }
    }

    private void cutOff(String how, Set<Integer> nodes, int node, long millis) {
        site.note("lb-" + node + " " + how);
        nodes.add(node);
        site.pass(millis);
        if (millis > 7_000) {
            awaitService(1_000);
        }
        site.heal();
    }

    /** Fails a leader until clients have used the standby. */
    private void failLeader(String pool) {
        Failure failure = site.random.nextBoolean() ? Failure.SILENT : Failure.REFUSES;
        site.note("the leader of " + pool + " fails: " + failure);
        held.add(pool);
        site.failed.put(leader(pool), failure);
        site.await("clients reach the standby", 6_000, () -> standby(pool).equals(lastServedBy.get(pool)));
        site.pass(5_000);
        site.failed.clear();
    }

    private void failBack(String pool) {
        // The node must see the leader healthy, and checks of a DOWN endpoint are up to 10 s apart.
        site.pass(12_000);
        site.note("failback of " + pool);
        site.node(site.random.nextInt(site.size)).failBack(pool);
        failingBack.add(pool);
        site.await("all nodes fail back", 1_000, () -> site.nodes().stream().allMatch(node -> node.tier(pool) == 0));
        // The first connect to an endpoint that refused is a trial, during which other clients still go to the standby.
        site.nodes().forEach(node -> connect(node.index, pool, 0));
        failingBack.remove(pool);
        held.remove(pool);
    }

    @ParameterizedTest
    @ValueSource(longs = {1_700, 2_030, 2_070, 2_600, 20_000})
    void aDetachedHolderMovesNothing(long millis) {
        start(millis, 2, "");
        startClients();
        cutOff("is detached", site.detached, 0, millis);
        site.pass(12_000);
        awaitAgreement();
    }

    @ParameterizedTest
    @ValueSource(longs = {3_600, 9_000})
    void slowChecksAndASidecarMakeNoDifferenceToALossOfTheBackends(long millis) {
        start(
                millis,
                2,
                "",
                file -> file.replace("type: tcp }", "type: tcp, interval: 5s, timeout: 3s }")
                                .replace("tcp, pool: web", "http, pool: web")
                        + "  - { name: sidecar, endpoints: [ \"127.0.0.1:4180\" ] }\n");
        startClients();
        site.withoutBackends.add(0);
        site.pass(millis);
        site.heal();
        site.pass(12_000);
        awaitAgreement();
    }

    @Test
    void theLastNodeStaysReadyWhenMostMachinesDieWithItsPeer() {
        String pools = IntStream.range(0, 40)
                .mapToObj(pool -> "  - { name: p%1$d, endpoints: [ \"10.5.0.%1$d:80\" ] }\n".formatted(pool))
                .collect(Collectors.joining());
        site = new SimulatedSite(
                1, 2, "listeners: [ { name: l, bind: \":80\", protocol: tcp, pool: p0 } ]\npools:\n" + pools);
        site.kill(1);
        IntStream.range(1, 40).forEach(pool -> site.failed.put("10.5.0." + pool, Failure.SILENT));
        site.every(
                20,
                () -> site.check(
                        site.node(0).ready() && site.node(0).pool("p0").canServe(), () -> "lb-0 does not serve"));

        site.pass(10_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void backendsThatFailAndRecoverForAllNodesMoveNoAddress(long seed) {
        start(seed, 2, ", track: [ web ]");
        site.every(30, () -> throughAddress("web", 1, backend -> {}));
        site.every(
                20,
                () -> site.check(
                        site.nodes().stream().allMatch(SimulatedBalancer::ready), () -> "a node is not ready"));
        IntStream.rangeClosed(1, 3)
                .forEach(host -> site.failed.put("10.3.0." + host, seed == 1 ? Failure.SILENT : Failure.REFUSES));
        site.pass(30_000);
        site.failed.clear();

        site.await(
                "all serve",
                15_000,
                () -> site.nodes().stream().allMatch(node -> node.pool("web").canServe()));
    }

    @Test
    void aNodeThatTracksNothingStaysReadyWithoutAnyNetwork() {
        start(1, 2, ", track: []");
        startClients();
        site.every(50, () -> site.check(site.node(0).ready(), () -> "lb-0 is not ready"));
        cutOff("is detached", site.detached, 0, 10_000);
        site.pass(5_000);
        awaitAgreement();
    }

    @Test
    void aFlowThatGetsNoReplyUsesAHold() {
        start(1, 2, "", file -> file.replace("tcp, pool: db-0", "udp, pool: db-0"));
        site.cutPaths.add(Map.entry(0, leader("db-0")));
        site.await("lb-0 fails over", 5_000, () -> site.node(0).tier("db-0") == 1);
        site.pass(1_000);
        assertThat(site.node(1).tier("db-0")).isZero();

        site.node(0).pool("db-0").endpoints().get(1).traffic().flows().increment();
        site.await(
                "lb-1 is held after the next check", 3_000, () -> site.node(1).tier("db-0") == 1);
    }

    @Test
    void aConnectThatWasUnderWayDoesNotReachAHeldLeader() {
        start(1, 2, "");
        startClients();
        Pool pool = site.node(0).pool("db-0");
        failLeader("db-0");
        site.pass(12_000);

        assertThat(pool.endpoints().getFirst().outage().down()).isFalse();
        assertThat(pool.rulesOut(pool.endpoints().getFirst())).isTrue();
        failBack("db-0");
        assertThat(pool.rulesOut(pool.endpoints().getFirst())).isFalse();
    }

    @Test
    void anIsolatedNodeIsNotReadyUntilItHasTheHoldsOfTheOthers() {
        start(1, 3, "");
        startClients();
        site.detached.add(0);
        site.await("lb-0 is not ready", 4_000, () -> !site.node(0).ready());
        failLeader("db-1");
        site.heal();

        assertThat(connect(0, "db-1", 0)).isNotEqualTo(leader("db-1"));
        site.await("lb-0 is ready", 5_000, () -> site.node(0).ready());
        assertThat(connect(0, "db-1", 0)).isEqualTo(standby("db-1"));
        assertThat(connect(0, "db-2", 0)).isEqualTo(leader("db-2"));
    }

    @Test
    void theLastNodeFailsOverAtOnceWhenItsPeerDiesWithTheLeader() {
        start(1, 2, "");
        startClients();
        site.kill(1);
        site.every(50, () -> site.check(site.node(0).ready(), () -> "the last node is not ready"));
        held.add("db-0");
        site.failed.put(leader("db-0"), Failure.SILENT);

        // One connect timeout.
        site.await("clients reach the standby", 2_100, () -> standby("db-0").equals(lastServedBy.get("db-0")));
        site.pass(5_000);
        site.failed.clear();
        site.start(1);
        site.pass(SETTLE_MILLIS);
        awaitAgreement();
    }

    @Test
    void theLastNodeServesAgainWhenItsBackendsReturnWithoutItsPeer() {
        start(1, 2, "");
        startClients();
        site.kill(1);
        site.withoutBackends.add(0);
        site.await("lb-0 is not ready", 4_000, () -> !site.node(0).ready());
        site.pass(20_000);
        site.heal();

        awaitService(8_000);
    }

    @Test
    void aHolderWithoutBackendsGivesUpTheAddress() {
        start(1, 3, "");
        startClients();
        site.withoutBackends.add(0);

        site.await("the address moves", 7_000, () -> site.holder() != null && site.holder().index != 0);
        site.pass(10_000);
        site.heal();
        awaitAgreement();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1_000, 2_000})
    void requestsThatAreLeftOnAHolderWithoutOnePoolMoveNoSession(long millis) {
        start(millis, 2, ", track: [ web ]", file -> file.replace("tcp, pool: web", "http, pool: web"));
        startClients();
        IntStream.rangeClosed(1, 3).forEach(host -> site.cutPaths.add(Map.entry(0, "10.3.0." + host)));
        site.await("the address moves", 7_000, () -> site.holder() != null && site.holder().index != 0);
        site.pass(millis);
        site.heal();
        site.pass(10_000);
        awaitAgreement();
    }

    @Test
    void trackedPoolsDecideAloneAndNeverLeaveAllNodesUnready() {
        start(1, 2, ", track: [ db-0, db-1 ]");
        site.cutPaths.addAll(Set.of(Map.entry(0, leader("db-2")), Map.entry(0, standby("db-2"))));
        site.pass(8_000);
        assertThat(site.node(0).ready()).as("without an untracked pool").isTrue();

        site.cutPaths.addAll(Set.of(Map.entry(0, leader("db-0")), Map.entry(0, standby("db-0"))));
        site.await("lb-0 yields", 6_000, () -> !site.node(0).ready());

        site.cutPaths.addAll(Set.of(Map.entry(1, leader("db-1")), Map.entry(1, standby("db-1"))));
        site.pass(8_000);
        assertThat(site.nodes()).as("each lacks one tracked pool").allMatch(SimulatedBalancer::ready);

        site.heal();
        site.pass(SETTLE_MILLIS);
        awaitAgreement();
    }

    @Test
    void aNodeWithoutClientsNeitherBeginsNorEndsAHoldForTheOthers() {
        start(1, 2, "");
        startClients();
        failLeader("db-1");
        site.pass(12_000);
        site.cutPaths.addAll(Set.of(Map.entry(1, leader("db-0")), Map.entry(1, standby("db-1"))));
        site.pass(10_000);
        assertThat(site.node(1).tier("db-0")).isEqualTo(1);
        assertThat(site.node(1).tier("db-1")).as("no tier serves").isEqualTo(-1);

        site.heal();
        awaitAgreement();
    }

    @ParameterizedTest
    @ValueSource(longs = {100, 2_000})
    void aHoldOfAnIdlePoolThatAllNodesHaveSurvivesARollingRestart(long downMillis) {
        start(1, 2, "");
        site.failed.put(leader("db-0"), Failure.REFUSES);
        site.pass(4_000);
        site.failed.clear();
        site.pass(4_000);
        for (int node = 0; node < site.size; node++) {
            site.kill(node);
            site.pass(downMillis);
            site.start(node);
            site.pass(4_000);
        }

        assertThat(site.nodes()).allMatch(node -> node.tier("db-0") == 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatReturnsOrStartsWaitsForTheHoldDownOfItsPeer(boolean restarts) {
        start(1, 2, "");
        if (restarts) {
            site.kill(1);
        } else {
            site.detached.add(1);
        }
        site.failed.put("10.4.0.1", Failure.REFUSES);
        site.pass(5_000);
        site.failed.clear();
        site.pass(4_000);
        site.heal();
        if (restarts) {
            site.start(1);
        }
        site.await(
                "lb-1 serves",
                5_000,
                () -> site.node(1).ready() && !site.node(1).pool("auto").awaitsChecks());

        assertThat(site.nodes()).allMatch(node -> node.tier("auto") == 1);
        site.await("lb-0 fails back", 10_000, () -> site.node(0).tier("auto") == 0);
        site.await("lb-1 follows", 1_500, () -> site.node(1).tier("auto") == 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void theBindingThatWasUsedLastWins(int last) {
        start(1, 2, "");
        String[] backends = {connect(0, "web", 1), null};
        site.partition(1);
        site.cutPaths.add(Map.entry(1, backends[0]));
        site.pass(6_000);
        backends[1] = connect(1, "web", 1);
        assertThat(backends[1]).isNotNull().isNotEqualTo(backends[0]);
        assertThat(connect(1 - last, "web", 1)).isEqualTo(backends[1 - last]);
        assertThat(connect(last, "web", 1)).isEqualTo(backends[last]);

        site.heal();
        site.pass(15_000);

        assertThat(List.of(connect(0, "web", 1), connect(1, "web", 1))).containsOnly(backends[last]);
    }
}
