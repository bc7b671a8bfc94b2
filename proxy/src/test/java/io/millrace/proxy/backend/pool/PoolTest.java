package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.millrace.healthcheck.PassOver;
import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.healthcheck.pool.PoolHealth;
import io.millrace.healthcheck.pool.Routing;
import io.millrace.healthcheck.pool.Routing.Lane;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.ZoneConfig;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PoolTest {

    private static final String TWO_ZONES = """
            - name: web
              balance: round-robin
              zones:
                - { name: a, role: primary, endpoints: [ "10.0.0.1:80", { address: "10.0.0.2:80", weight: 2 } ] }
                - { name: b, role: backup, endpoints: [ "10.0.1.1:80" ] }
            """;

    private final Workers workers = new Workers(2, Transport.NIO, 1, 16);
    private final Worker worker = workers.all().get(0);

    @AfterEach
    void stopWorkers() {
        workers.close();
    }

    private static List<PoolConfig> pools(String yaml) {
        String text = "listeners: [ { name: l, bind: \"127.0.0.1:0\", protocol: tcp, pool: web } ]\npools:\n"
                + yaml.indent(2);
        ConfigReader.Result result = ConfigReader.read("test.yaml", text);
        assertThat(result).as(text).isInstanceOf(ConfigReader.Valid.class);
        Config config = ((ConfigReader.Valid) result).config();
        return config.pools();
    }

    private Pools first(String yaml) {
        return RoutedPools.of(Pools.none(workers.count(), 3).next(pools(yaml), null, Map.of()));
    }

    private List<String> pick(Pool pool, int times) {
        List<String> picked = new ArrayList<>();
        for (int i = 0; i < times; i++) {
            picked.add(pool.pickOrNull(worker, null, 0, worker.nowNanos())
                    .identity()
                    .hostAndPort());
        }
        return picked;
    }

    private static Endpoint endpoint(Pool pool, String hostAndPort) {
        return pool.endpoints().stream()
                .filter(each -> each.identity().hostAndPort().equals(hostAndPort))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void picksThePrimaryTierByWeight() {
        assertThat(pick(first(TWO_ZONES).named("web"), 6))
                .containsOnly("10.0.0.1:80", "10.0.0.2:80")
                .filteredOn("10.0.0.2:80"::equals)
                .hasSize(4);
    }

    @Test
    void leavesOutWhatIsPassedOverAndGoesToTheBackupTierWhenNothingElseIsLeft() {
        Pool pool = first(TWO_ZONES).named("web");
        endpoint(pool, "10.0.0.1:80").passOver().failed(NanoClock.now());
        assertThat(pick(pool, 5)).containsOnly("10.0.0.2:80");
        endpoint(pool, "10.0.0.2:80").passOver().failed(NanoClock.now());
        assertThat(pick(pool, 5)).containsOnly("10.0.1.1:80");
        endpoint(pool, "10.0.0.2:80").passOver().succeeded();
        assertThat(pick(pool, 5)).containsOnly("10.0.0.2:80");
    }

    @Test
    void usesWhatIsPassedOverWhenThereIsNothingElse() {
        Pool pool = first(TWO_ZONES).named("web");
        pool.endpoints().forEach(endpoint -> endpoint.passOver().failed(NanoClock.now()));
        assertThat(pick(pool, 40)).contains("10.0.0.1:80", "10.0.0.2:80").doesNotContain("10.0.1.1:80");
    }

    @Test
    void triesEachEndpointOnceThenGivesUp() {
        Pool pool = first(TWO_ZONES).named("web");
        List<Endpoint> tried = new ArrayList<>();
        for (Endpoint next = pool.pickOrNull(worker, tried, 0, worker.nowNanos());
                next != null;
                next = pool.pickOrNull(worker, tried, 0, worker.nowNanos())) {
            tried.add(next);
        }
        assertThat(tried).doesNotHaveDuplicates().hasSize(3);
        assertThat(tried.get(2).identity().zone()).isEqualTo("b");
    }

    @Test
    void aDeadPoolCostsARequestAFewConnectsAndNotOneForEachEndpoint() {
        String hundred = IntStream.rangeClosed(1, 100)
                .mapToObj(host -> "\"10.0.0." + host + ":80\"")
                .collect(Collectors.joining(", "));
        Pool pool = first("- { name: web, zones: [ { name: a, role: primary, endpoints: [ " + hundred + " ] } ] }")
                .named("web");
        pool.endpoints().forEach(endpoint -> endpoint.passOver().failed(NanoClock.now()));
        List<Endpoint> tried = new ArrayList<>();
        for (Endpoint next = pool.pickOrNull(worker, tried, 0, worker.nowNanos());
                next != null;
                next = pool.pickOrNull(worker, tried, 0, worker.nowNanos())) {
            tried.add(next);
        }
        assertThat(tried).doesNotHaveDuplicates().hasSize(8);
        Endpoint back = pool.endpoints().stream()
                .filter(endpoint -> !tried.contains(endpoint))
                .findFirst()
                .orElseThrow();
        back.passOver().succeeded();
        assertThat(pool.pickOrNull(worker, tried, 0, worker.nowNanos())).isSameAs(back);
    }

    @Test
    void theNextConfigurationKeepsEndpointsAndCountersThatStayAndNamesThoseThatGo() {
        Pools before = first(TWO_ZONES);
        Pools after = RoutedPools.of(before.next(pools("""
                        - name: web
                          zones:
                            - { name: a, role: primary, endpoints: [ "10.0.0.1:80", "10.0.0.3:80" ] }
                        """), null, Map.of()));
        assertThat(endpoint(after.named("web"), "10.0.0.1:80")).isSameAs(endpoint(before.named("web"), "10.0.0.1:80"));
        assertThat(after.named("web").counters()).isSameAs(before.named("web").counters());
        assertThat(after.removedEndpoints())
                .extracting(endpoint -> endpoint.identity().hostAndPort())
                .containsExactlyInAnyOrder("10.0.0.2:80", "10.0.1.1:80");
    }

    @Test
    void routesReachAnEndpointThatDiscoveryAddsOnceItHasARouting() {
        String one = "- { name: web, endpoints: [ '10.0.2.1:80' ] }\n";
        Pools before = first(one);
        PoolRef route = before.ref("web");

        Pool next = before.refresh(pools(one.replace(" ]", ", '10.0.2.2:80' ]")), before.cookies())
                .named("web");

        assertThat(route.get()).isSameAs(before.named("web"));
        next.route(PoolHealth.initial(next.plan()));
        assertThat(route.get()).isSameAs(next);
        assertThat(next.live()).isSameAs(before.named("web").live());
    }

    @Test
    void aPoolIsTheSameAsLongAsNothingChangesForIt() {
        String other = "- { name: other, zones: [ { name: a, endpoints: [ \"10.0.2.1:80\" ] } ] }\n";
        Pools before = first(TWO_ZONES + other);
        Load load = before.named("web").live().load(worker);
        int replays = 0;
        while (load.tryReplay()) {
            replays++;
        }
        Pools after = RoutedPools.of(before.next(pools(TWO_ZONES + other.replace("2.1", "2.2")), null, Map.of()));
        assertThat(after.named("web").live().load(worker).tryReplay())
                .as("room for more than %d replays", replays)
                .isFalse();
        assertThat(after.named("web")).isSameAs(before.named("web"));
        assertThat(after.removedEndpoints()).isEqualTo(before.named("other").endpoints());
        assertThat(after.next(pools(TWO_ZONES), "a", Map.of()).named("web")).isNotSameAs(after.named("web"));
    }

    @Test
    void anEndpointThatChangesItsZoneIsAnotherOne() {
        Pools before = first(TWO_ZONES);
        Pools after = RoutedPools.of(before.next(
                pools("- { name: web, zones: [ { name: c, role: primary, endpoints: [ \"10.0.0.1:80\" ] } ] }"),
                null,
                Map.of()));
        assertThat(endpoint(after.named("web"), "10.0.0.1:80"))
                .isNotSameAs(endpoint(before.named("web"), "10.0.0.1:80"));
    }

    private static Lane lane(int tier, double share, int... members) {
        return new Lane(
                tier, share, members, IntStream.of(members).map(any -> 1).toArray());
    }

    private static void route(Pool pool, Lane... lanes) {
        pool.route(new Routing(Mode.NORMAL, List.of(lanes)));
    }

    @Test
    void picksByTheSharesOfTheRoutingFromTheMomentItIsThere() {
        Pool pool = first(TWO_ZONES).named("web");
        pick(pool, 3);
        route(pool, lane(0, 0.7, 0), lane(1, 0.3, 2));
        assertThat(pick(pool, 1_000).stream().filter("10.0.0.1:80"::equals).count())
                .isBetween(695L, 705L);
        route(pool, lane(0, 0, 0, 1), lane(1, 1, 2));
        assertThat(pick(pool, 100)).containsOnly("10.0.1.1:80");
    }

    @Test
    void goesToTheSpareLaneWhenNobodyInTheOthersCanBeUsed() {
        Pool pool = first(TWO_ZONES).named("web");
        route(pool, lane(0, 1, 0), lane(1, 0, 2));
        assertThat(pick(pool, 10)).containsOnly("10.0.0.1:80");
        pool.endpoints().get(0).passOver().failed(NanoClock.now());
        assertThat(pick(pool, 10)).containsOnly("10.0.1.1:80");
        assertThat(pool.pickOrNull(worker, List.of(pool.endpoints().get(2)), 0, worker.nowNanos()))
                .isSameAs(pool.endpoints().get(0));
        assertThat(pool.pickOrNull(
                        worker,
                        List.of(pool.endpoints().get(0), pool.endpoints().get(2)),
                        0,
                        worker.nowNanos()))
                .isNull();
    }

    @Test
    void picksNothingWithoutALane() {
        Pool pool = first(TWO_ZONES).named("web");
        pool.route(new Routing(Mode.NONE, List.of()));
        assertThat(pool.pickOrNull(worker, null, 0, worker.nowNanos())).isNull();
    }

    @Test
    void givesOneTrialToAnEndpointWhoseMomentIsOver() {
        Pool pool = first(TWO_ZONES).named("web");
        long longAgo = NanoClock.now() - PassOver.LONGEST_MOMENT_NANOS;
        endpoint(pool, "10.0.0.1:80").passOver().failed(longAgo);
        assertThat(pick(pool, 60).stream().filter("10.0.0.1:80"::equals)).hasSize(1);
    }

    @Test
    void leavesOutWhoeverIsNotReadyOrHasNoWeight() {
        Pool pool = first("""
                - name: web
                  zones:
                    - name: a
                      role: primary
                      endpoints:
                        - { address: "10.0.0.1:80", state: draining }
                        - { address: "10.0.0.2:80", state: maintenance }
                        - { address: "10.0.0.3:80", weight: 0 }
                        - "10.0.0.4:80"
                """).named("web");
        assertThat(pick(pool, 8)).containsOnly("10.0.0.4:80");
    }

    @Test
    void countsPicksByTierAlsoOverTheNextConfiguration() {
        Pools before = first(TWO_ZONES);
        Pool pool = before.named("web");
        pick(pool, 5);
        route(pool, lane(-1, 1, 2));
        pick(pool, 2);
        assertThat(pool.picksByTier()).startsWith(5, 2, 0);
        Pool next = RoutedPools.of(before.next(pools(TWO_ZONES.replace("weight: 2", "weight: 3")), null, Map.of()))
                .named("web");
        pick(next, 1);
        assertThat(next.picksByTier()).startsWith(6, 2, 0);
    }

    @Test
    void anEndpointIsAMemberOfThePlanByZoneAndAddress() {
        assertThat(first(TWO_ZONES).named("web").plan().members())
                .extracting(MemberPlan::name, MemberPlan::tier, MemberPlan::weight)
                .containsExactly(
                        tuple("a/10.0.0.1:80", 0, 1), tuple("a/10.0.0.2:80", 0, 2), tuple("b/10.0.1.1:80", 1, 1));
    }

    @Test
    void endpointsAreOthersWhenTheyAreSpokenToInAnotherWay() {
        String zones = "zones: [ { name: a, endpoints: [ 10.0.0.1:80 ] } ] }";
        Pools clear = first("- { name: web, " + zones);
        Pools same = clear.next(pools("- { name: web, retry-budget: { min: 1 }, " + zones), null, Map.of());
        assertThat(same.endpoints()).isEqualTo(clear.endpoints());
        Pools secured = clear.next(pools("- { name: web, tls: {}, " + zones), null, Map.of());
        assertThat(secured.endpoints()).doesNotContainAnyElementsOf(clear.endpoints());
        assertThat(secured.removedEndpoints()).isEqualTo(clear.endpoints());
    }

    @Test
    void theNameOfAnEndpointIsPartOfItWhereItsCertificateMustBeForIt() {
        assertThat(hostName("")).isNull();
        assertThat(hostName("tls: {},")).isEqualTo("a.example");
        assertThat(hostName("tls: { server-name: b.example },")).isNull();
    }

    private String hostName(String keys) {
        PoolConfig config = pools("- { name: web, " + keys + " zones: [ { name: a, endpoints: [ a.example:80 ] } ] }")
                .get(0);
        ZoneConfig zone = config.zones().get(0);
        EndpointConfig known = zone.endpoints().get(0).at(InetAddress.getLoopbackAddress());
        PoolConfig resolved = config.with(List.of(zone.with(List.of(known))));
        return RoutedPools.of(Pools.none(1, 3).next(List.of(resolved), null, Map.of()))
                .endpoints()
                .get(0)
                .identity()
                .way()
                .hostName();
    }
}
