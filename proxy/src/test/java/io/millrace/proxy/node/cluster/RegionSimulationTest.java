package io.millrace.proxy.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.node.cluster.SimulatedSite.Failure;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A name server in each region, on the machine that has the region's address, while regions are cut off and return. */
final class RegionSimulationTest {

    private static final String RESOLVER = "198.51.100.1";

    @AutoClose
    private SimulatedSite site;

    private static String manual(int region) {
        return "manual-" + region + ".gtm.test";
    }

    private static String automatic(int region) {
        return "auto-" + region + ".gtm.test";
    }

    /** Each region has a manual and an automatic policy, whose backup is the next region. */
    private void start(long seed, int size, String quorum) {
        StringBuilder pools = new StringBuilder();
        StringBuilder services = new StringBuilder();
        for (int region = 0; region < size; region++) {
            pools.append("    - { name: r%d, addresses: [ %s ], health-check: { type: tcp, port: 80 } }\n"
                    .formatted(region, SimulatedSite.address(region)));
            String policy = "    - { name: %s, policies: [ { default: [ r%d ], backup: [ r%d ], failback: %s } ] }\n";
            services.append(policy.formatted(manual(region), region, (region + 1) % size, "manual"));
            services.append(policy.formatted(automatic(region), region, (region + 1) % size, "auto"));
        }
        site = new SimulatedSite(seed, size, """
                gtm:
                  bind: ":53"
                  hold-down: 20s
                  down-quorum: %s
                  domains: [ { name: gtm.test, name-servers: [ ns.test ] } ]
                  address-pools:
                %s  services:
                %s""".formatted(quorum, pools, services));
    }

    /** A resolver asks the name servers that it reaches for all services. */
    private void startResolver() {
        site.every(
                100,
                () -> site.nodes().stream()
                        .filter(node -> node.serving() && !site.detached.contains(node.index))
                        .forEach(node -> IntStream.range(0, site.size).forEach(region -> {
                            node.query(manual(region), RESOLVER);
                            node.query(automatic(region), RESOLVER);
                        })));
    }

    private boolean allAnswer(String service, int region) {
        return site.nodes().stream()
                .allMatch(
                        node -> node.serving() && node.query(service, RESOLVER).equals(SimulatedSite.address(region)));
    }

    private void checkAllAnswer(String service, int region) {
        site.check(allAnswer(service, region), () -> "not all answer " + service + " with region " + region);
    }

    static LongStream fewSeeds() {
        return LongStream.rangeClosed(1, 4);
    }

    static LongStream manySeeds() {
        return LongStream.rangeClosed(5, Long.getLong("millrace.simulation.seeds", 200));
    }

    @ParameterizedTest
    @MethodSource("fewSeeds")
    void aReturningRegionSendsNoClientsOfTheOthersAway(long seed) {
        start(seed, 2 + (int) (seed % 2), seed % 4 < 2 ? "majority" : "50%");
        startResolver();
        int lost = site.random.nextInt(site.size);
        int backup = (lost + 1) % site.size;
        List<Integer> healthy = IntStream.range(0, site.size)
                .filter(region -> region != lost)
                .boxed()
                .toList();
        site.every(
                100,
                () -> healthy.forEach(region -> {
                    for (String service : List.of(manual(region), automatic(region))) {
                        // An agent on the lost machine is no client.
                        site.node(lost).query(service, "127.0.0.1");
                        healthy.forEach(node -> site.check(
                                site.node(node).query(service, RESOLVER).equals(SimulatedSite.address(region)),
                                () -> "lb-" + node + " sends the clients of " + service + " away"));
                    }
                }));
        site.note("region " + lost + " is cut off");
        site.detached.add(lost);
        site.pass(8_000 + 100L * site.random.nextInt(300));
        site.heal();

        site.pass(2_500);
        for (int second = 0; second < 15; second++) {
            healthy.forEach(region -> checkAllAnswer(manual(region), region));
            healthy.forEach(region -> checkAllAnswer(automatic(region), region));
            checkAllAnswer(manual(lost), backup);
            checkAllAnswer(automatic(lost), backup);
            site.pass(1_000);
        }
        site.await("the hold-down ends", 6_000, () -> allAnswer(automatic(lost), lost));
        checkAllAnswer(manual(lost), backup);
        site.node(backup).failBack(manual(lost));
        site.await("all fail back", 1_000, () -> allAnswer(manual(lost), lost));
    }

    @Tag("soak")
    @ParameterizedTest
    @MethodSource("manySeeds")
    void aReturningRegionSendsNoClientsOfTheOthersAwayWithManySeeds(long seed) {
        aReturningRegionSendsNoClientsOfTheOthersAway(seed);
    }

    @Test
    void aNameServerThatRestartsWithItsRegionTakesOverTheHoldAndTheHoldDown() {
        start(1, 2, "majority");
        startResolver();
        site.kill(0);
        site.failed.put(SimulatedSite.address(0), Failure.SILENT);
        site.await("lb-1 fails over", 4_500, () -> allAnswer(manual(0), 1));
        site.pass(5_000);
        site.failed.clear();
        site.pass(12_000);
        site.start(0);
        site.await(
                "lb-0 answers",
                5_000,
                () -> site.node(0).serving()
                        && !site.node(0).query(manual(0), RESOLVER).equals("SERVFAIL"));

        checkAllAnswer(manual(0), 1);
        checkAllAnswer(automatic(0), 1);
        site.await(
                "lb-1 fails back",
                20_000,
                () -> !site.node(1).query(automatic(0), RESOLVER).equals(SimulatedSite.address(1)));
        site.await("lb-0 follows", 1_500, () -> allAnswer(automatic(0), 0));
    }

    @Test
    void aNameServerThatWasCutOffUndoesItsFailoverBeforeItMeetsAPeer() {
        start(1, 2, "majority");
        site.detached.add(0);
        site.pass(30_000);
        site.heal();
        site.partition(0);

        site.await(
                "lb-0 answers with the other region",
                1_500,
                () -> site.node(0).query(manual(1), RESOLVER).equals(SimulatedSite.address(1)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCutOffNameServerEndsAHoldOnlyIfItsClientsUsedTheDefaultPool(boolean hasClients) {
        start(1, 2, "majority");
        site.failed.put(SimulatedSite.address(0), Failure.REFUSES);
        site.await("both fail over", 5_000, () -> allAnswer(manual(0), 1));
        site.failed.clear();
        site.pass(12_000);
        site.partition(0);
        site.cutPaths.add(Map.entry(0, SimulatedSite.address(1)));
        site.pass(8_000);
        if (hasClients) {
            assertThat(site.node(0).query(manual(0), RESOLVER)).isEqualTo(SimulatedSite.address(0));
        }
        site.pass(4_000);
        site.heal();
        site.pass(12_000);

        checkAllAnswer(manual(0), hasClients ? 0 : 1);
    }
}
