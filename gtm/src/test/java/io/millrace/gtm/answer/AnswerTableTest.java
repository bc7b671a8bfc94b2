package io.millrace.gtm.answer;

import static io.millrace.gtm.testing.TrafficSamples.OPERATOR;
import static io.millrace.gtm.testing.TrafficSamples.SERVICE;
import static io.millrace.gtm.testing.TrafficSamples.config;
import static io.millrace.gtm.testing.TrafficSamples.ip;
import static io.millrace.gtm.testing.TrafficSamples.policy;
import static io.millrace.gtm.testing.TrafficSamples.pool;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.millrace.gtm.model.AccessPolicy;
import io.millrace.gtm.model.AddressId;
import io.millrace.gtm.model.AddressPool;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.TrafficConfig;
import io.millrace.gtm.model.TrafficOverride;
import io.millrace.gtm.model.TrafficOverride.Setting;
import io.millrace.gtm.source.GeoData;
import io.millrace.gtm.testing.TrafficSamples;
import io.millrace.gtm.zone.DnsNames;
import io.millrace.gtm.zone.ServiceAnswer;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.tier.TierPolicy.MinAvailable;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AnswerTableTest {
    private static final String A1 = "192.0.2.1";
    private static final String A2 = "192.0.2.2";
    private static final String A6 = "2001:db8::a";
    private static final String B1 = "198.51.100.1";
    private static final String B2 = "198.51.100.2";
    private static final String C1 = "198.51.100.3";
    private static final String Z1 = "198.51.100.26";
    private static final String B6 = "2001:db8::b";
    private static final InetAddress CLIENT = ip("203.0.113.9");

    private final Map<String, Health> health = new HashMap<>();
    private final Map<OverrideTarget, TrafficOverride> overrides = new HashMap<>();
    private final Set<PolicyId> holds = new HashSet<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private TrafficConfig config;

    /** The first pool is the default, and a second one the backup. */
    private void use(AddressPool... pools) {
        config = config(List.of(pools), List.of(), policy("", "a", pools.length > 1 ? "b" : ""));
    }

    private static AddressPool needing(MinAvailable min, AddressPool pool) {
        return new AddressPool(pool.name(), pool.addresses(), pool.weighted(), pool.maxAddresses(), min);
    }

    private void down(String... addresses) {
        health.clear();
        Stream.of(addresses).forEach(address -> health.put(address, Health.DOWN));
    }

    private void set(OverrideTarget target, Setting setting) {
        overrides.put(target, new TrafficOverride(target, setting, OPERATOR, null));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private AnswerTable table() {
        Map<AddressId, AddressHealth> verdicts = new HashMap<>();
        for (AddressPool pool : config.pools()) {
            health.forEach((address, state) ->
                    verdicts.put(new AddressId(pool.name(), address), new AddressHealth(state, "L4 refused")));
        }
        return AnswerTable.of(new Catalog(config), GeoData.NONE, new Conditions(verdicts, overrides, holds));
    }

    /** Resolves as the server does, and checks that explain agrees. */
    private List<String> answer(AnswerTable table, ServiceQuery.Type type) {
        long bits = random.nextLong();
        ServiceAnswer answer = new ServiceAnswer();
        table.resolve(table.catalog().service(SERVICE), ServiceQuery.of(type, CLIENT, bits), answer);
        Explanation explained = table.explain(SERVICE, type, CLIENT, bits);
        assertThat(explained.reasons()).isNotEmpty();
        if (answer.cname() != null) {
            assertThat(answer.cname())
                    .isEqualTo(DnsNames.toWire(explained.answers().get(0)));
            assertThat(answer.addressCount()).isZero();
        } else {
            assertThat(TrafficSamples.addresses(answer)).isEqualTo(explained.answers());
        }
        return explained.answers();
    }

    private List<String> answer(ServiceQuery.Type type) {
        return answer(table(), type);
    }

    private Map<String, Long> firstAddresses(int queries) {
        AnswerTable table = table();
        return Stream.generate(() -> table.explain(SERVICE, ServiceQuery.Type.A, CLIENT, random.nextLong())
                        .answers()
                        .get(0))
                .limit(queries)
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
    }

    @Test
    void answersAllHealthyAddressesRotatedAndCapped() {
        use(pool("a", IntStream.rangeClosed(1, 12).mapToObj(i -> "192.0.2." + i).toArray(String[]::new)));
        down(A1);
        assertThat(answer(ServiceQuery.Type.A))
                .hasSize(8)
                .doesNotHaveDuplicates()
                .doesNotContain(A1);
        assertThat(firstAddresses(2200))
                .hasSize(11)
                .allSatisfy((address, count) -> assertThat(count).isBetween(140L, 260L));
    }

    @Test
    void drawsOneAddressByWeight() {
        use(pool("a", A1 + "*1", A2 + "*3", "192.0.2.3*0", "192.0.2.4*9"));
        down("192.0.2.4");
        assertThat(answer(ServiceQuery.Type.A)).hasSize(1);
        Map<String, Long> counts = firstAddresses(4000);
        assertThat(counts).containsOnlyKeys(A1, A2);
        assertThat(counts.get(A1)).isBetween(900L, 1100L);
    }

    @Test
    void usesTheAvailablePoolsOfAListTogether() {
        config = config(
                List.of(pool("a", A1, A2), pool("b", B1, A2), pool("w", "192.0.2.8*1", "192.0.2.9*1")),
                List.of(),
                policy("", "a b w", ""));
        assertThat(answer(ServiceQuery.Type.A)).hasSize(4).contains(A1, A2, B1).doesNotHaveDuplicates();
        down(A1, A2, "192.0.2.8");
        assertThat(answer(ServiceQuery.Type.A)).containsExactly("192.0.2.9", B1);
    }

    /** The default pools are a, b and c, and the backup is z. */
    private void useWeights(int a, int b, int c) {
        config = config(
                List.of(pool("a", A1 + "*1", A2 + "*1"), pool("b", B1, B2), pool("c", C1), pool("z", Z1)),
                List.of(),
                new AccessPolicy(
                        "anyone",
                        List.of(),
                        List.of("a", "b", "c"),
                        List.of("z"),
                        Duration.ZERO,
                        false,
                        List.of(a, b, c),
                        List.of()));
    }

    @Test
    void drawsOnePoolByWeightAndAnswersAsThatPoolDoes() {
        useWeights(50, 40, 10);
        AnswerTable table = table();
        Map<List<String>, Long> counts = Stream.generate(() -> answer(table, ServiceQuery.Type.A))
                .limit(2000)
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
        Map<List<String>, Long> expected = Map.of(
                List.of(A1), 500L, List.of(A2), 500L, List.of(B1, B2), 400L, List.of(B2, B1), 400L, List.of(C1), 200L);
        assertThat(counts).containsOnlyKeys(expected.keySet());
        expected.forEach((answer, count) -> assertThat(counts.get(answer)).isBetween(count - 60, count + 60));
    }

    @Test
    void theAvailablePoolsShareTheWeightOfOneThatFailed() {
        useWeights(50, 40, 10);
        down(A1);
        assertThat(AnswerForecast.shares(table().policies().get(0))).isEqualTo(Map.of("a", 0.5, "b", 0.4, "c", 0.1));
        down(A1, A2);
        assertThat(firstAddresses(200)).containsOnlyKeys(B1, B2, C1);
        assertThat(table().explain(SERVICE, ServiceQuery.Type.A, CLIENT, 0).reasons())
                .endsWith("each answer comes from one pool, chosen by weight: b 80%, c 20%");
        down(A1, A2, B1, B2, C1);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(Z1);
        down(A1, A2, B1, B2, C1, Z1);
        assertThat(firstAddresses(200)).containsOnlyKeys(A1, A2, B1, B2, C1);
    }

    @Test
    void aPoolOfWeightZeroIsNeverAnsweredAndPreventsNoFailover() {
        useWeights(0, 0, 1);
        assertThat(firstAddresses(50)).containsOnlyKeys(C1);
        down(C1);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(Z1);
        assertThat(table().explain(SERVICE, ServiceQuery.Type.A, CLIENT, 0).reasons())
                .contains("default pool a is not used: weight 0");
        down(C1, Z1);
        assertThat(firstAddresses(50)).containsOnlyKeys(C1);
    }

    @Test
    void backupPoolsOfHostNamesTakeWeightsToo() {
        config = config(
                List.of(pool("a", A1), pool("b", "one.cdn.test"), pool("c", "two.cdn.test")),
                List.of(),
                new AccessPolicy(
                        "anyone",
                        List.of(),
                        List.of("a"),
                        List.of("b", "c"),
                        Duration.ZERO,
                        false,
                        List.of(),
                        List.of(9, 1)));
        down(A1);
        assertThat(firstAddresses(1000).get("two.cdn.test")).isBetween(70L, 130L);
        assertThat(answer(ServiceQuery.Type.OTHER)).hasSize(1);
    }

    @Test
    void aPoolBelowItsMinimumFailsOver() {
        for (MinAvailable min : List.of(new MinAvailable(2, false), new MinAvailable(34, true))) {
            use(needing(min, pool("a", A1, A2, "192.0.2.3")), pool("b", B1));
            down(A1);
            assertThat(answer(ServiceQuery.Type.A)).containsOnly(A2, "192.0.2.3");
            down(A1, A2);
            assertThat(answer(ServiceQuery.Type.A)).containsExactly(B1);
            down(A1, A2, B1);
            assertThat(answer(ServiceQuery.Type.A)).containsExactly("192.0.2.3");
        }
    }

    @Test
    void answersTheDefaultPoolsWhenEverythingIsDown() {
        use(pool("a", A1, A2, A6), pool("b", B1, B6));
        down(A1, A2, A6, B1, B6);
        assertThat(answer(ServiceQuery.Type.A)).containsOnly(A1, A2);
        assertThat(answer(ServiceQuery.Type.AAAA)).containsExactly(A6);
        set(new OverrideTarget.Addresses("a", A1), Setting.OFFLINE);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(A2);
        set(new OverrideTarget.Addresses("a", null), Setting.OFFLINE);
        assertThat(answer(ServiceQuery.Type.A)).containsOnly(A1, A2);
    }

    @Test
    void aDegradedAddressIsOnlyBetterThanADeadOne() {
        use(pool("a", A1, A2), pool("b", B1));
        down(A2);
        health.put(A1, Health.DEGRADED);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(B1);
        health.put(B1, Health.DOWN);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(A1);
    }

    @Test
    void aFamilyThatTheActivePoolsLackIsNodata() {
        use(pool("a", A1), pool("b", B1, B6));
        assertThat(answer(ServiceQuery.Type.AAAA)).isEmpty();
        assertThat(answer(ServiceQuery.Type.OTHER)).isEmpty();
        down(A1);
        assertThat(answer(ServiceQuery.Type.AAAA)).containsExactly(B6);
    }

    @Test
    void aFamilyThatIsDownComesFromTheBackupOrFailsOpen() {
        use(pool("a", A1, A6), pool("b", B1, B6));
        down(A6);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(A1);
        assertThat(answer(ServiceQuery.Type.AAAA)).containsExactly(B6);
        down(A6, B6);
        assertThat(answer(ServiceQuery.Type.AAAA)).containsExactly(A6);
    }

    @Test
    void answersOneHostNameForEveryType() {
        use(pool("a", A1, A6), pool("b", "one.cdn.test", "Two.cdn.test."));
        down(A1);
        assertThat(answer(ServiceQuery.Type.A))
                .as("no CNAME beside the AAAA record")
                .containsExactly(A1);
        down(A1, A6);
        assertThat(firstAddresses(100)).containsOnlyKeys("one.cdn.test", "two.cdn.test");
        down(A1, A6, "one.cdn.test");
        for (ServiceQuery.Type type : ServiceQuery.Type.values()) {
            assertThat(answer(type)).containsExactly("two.cdn.test");
        }
    }

    @Test
    void theNarrowerOverrideWins() {
        use(pool("a", A1, A2), pool("b", B1));
        down(A1);
        set(new OverrideTarget.Addresses("a", null), Setting.OFFLINE);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(B1);
        set(new OverrideTarget.Addresses(null, A1), Setting.ONLINE);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(A1);
        set(new OverrideTarget.Policies(SERVICE, null), Setting.BACKUP);
        down(B1);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(B1);
        set(new OverrideTarget.Policies(SERVICE, "anyone"), Setting.DEFAULT);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(A1);
    }

    @Test
    void aPinToMissingBackupPoolsIsIgnored() {
        use(pool("a", A1));
        set(new OverrideTarget.Policies(SERVICE, null), Setting.BACKUP);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(A1);
    }

    @Test
    void aHoldLastsOnlyWhileTheBackupIsAvailable() {
        use(pool("a", A1), pool("b", B1));
        holds.add(new PolicyId(SERVICE, "anyone"));
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(B1);
        down(B1);
        assertThat(answer(ServiceQuery.Type.A)).containsExactly(A1);
    }

    @Test
    void explainsAFailover() {
        config = config(
                List.of(pool("a", A1), pool("b", B1)),
                List.of(),
                policy("203.0.0.0/16 203.0.113.0/24", "a", "b"),
                policy("", "b", ""));
        down(A1);
        assertThat(table().explain(SERVICE, ServiceQuery.Type.A, CLIENT, 0).reasons())
                .containsExactly(
                        "203.0.113.9 matches 203.0.113.0/24 of policy 203.0.0.0/16",
                        "default pool a is unavailable: 0 of 1 addresses available, 1 required",
                        "192.0.2.1 is down: L4 refused",
                        "backup pool b is available: 1 of 1 addresses available, 1 required",
                        "198.51.100.1 is available: not checked yet",
                        "the backup pools are active: no default pool is available",
                        "the answer is 198.51.100.1");
    }

    @Test
    void anUpdatedTableEqualsAFreshOneAndNeverLosesAnAnswer() {
        use(pool("a", A1, A2, A6), pool("b", B1 + "*2", B6 + "*1"));
        AnswerTable updated = table();
        for (int step = 0; step < 300; step++) {
            String address = pick(List.of(A1, A2, A6, B1, B6));
            health.put(address, pick(List.of(Health.values())));
            overrides.clear();
            holds.clear();
            switch (random.nextInt(5)) {
                case 0 ->
                    set(new OverrideTarget.Addresses(null, address), pick(List.of(Setting.ONLINE, Setting.OFFLINE)));
                case 1 ->
                    set(new OverrideTarget.Policies(SERVICE, null), pick(List.of(Setting.DEFAULT, Setting.BACKUP)));
                case 2 -> holds.add(new PolicyId(SERVICE, "anyone"));
                default -> {}
            }
            AnswerTable fresh = table();
            updated = updated.with(fresh.conditions());
            for (ServiceQuery.Type type : List.of(ServiceQuery.Type.A, ServiceQuery.Type.AAAA)) {
                assertThat(updated.policies().get(0).answers(type).texts())
                        .isNotEmpty()
                        .isEqualTo(fresh.policies().get(0).answers(type).texts());
            }
        }
    }

    @Test
    void resolvingAllocatesNothing() {
        config = config(
                List.of(pool("a", A1, A2), pool("b", B1 + "*2", A1 + "*1")),
                List.of(),
                policy("10.0.0.0/8 country:CN asn:1", "a", "b"),
                policy("64.0.0.0/2", "b", "a"),
                new AccessPolicy(
                        "anyone",
                        List.of(),
                        List.of("a", "b"),
                        List.of(),
                        Duration.ZERO,
                        false,
                        List.of(7, 3),
                        List.of()));
        AnswerTable table = table();
        Catalog.IndexedService service = table.catalog().service(SERVICE);
        ServiceQuery query = new ServiceQuery();
        ServiceAnswer answer = new ServiceAnswer();
        table.resolve(service, query, answer);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (long i = 0; i < 100_000; i++) {
            answer.clear();
            table.resolve(service, query.set(ServiceQuery.Type.A, false, i << 56, 0, random.nextLong()), answer);
        }
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(100_000);
    }
}
