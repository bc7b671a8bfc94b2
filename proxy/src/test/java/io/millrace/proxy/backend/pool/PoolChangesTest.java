package io.millrace.proxy.backend.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.pool.MemberPlan;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.HeldSessions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A version of a pool that was reached by changes is the one that a fresh start makes. */
@NullMarked
class PoolChangesTest {

    private static final PoolCookies COOKIES = PoolCookies.random();
    private static final List<String> SETTINGS = List.of(
            "balance: rendezvous, health-check: { type: tcp }, affinity: { cookie: { name: LB } }",
            "balance: rendezvous, affinity: { cookie: { name: LB } }",
            "balance: first-available, affinity: { table: { on: source } }");

    private final Workers workers = new Workers(1, Transport.NIO, 1, 0);
    private final HeldSessions sessions = new HeldSessions();

    @AfterEach
    void stopWorkers() {
        workers.close();
    }

    private record Listed(int host, int zone, int weight) {}

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void changesGiveThePoolOfAFreshStart(int seed) {
        Random random = new Random(seed);
        List<Listed> listed = new ArrayList<>(List.of(new Listed(99, 0, 1)));
        String settings = SETTINGS.get(seed % SETTINGS.size());
        Pools edited = start(config(settings, listed));
        for (int step = 0; step < 80; step++) {
            for (int change = random.nextInt(3); change >= 0; change--) {
                int host = 1 + random.nextInt(15);
                listed.removeIf(each -> each.host() == host);
                if (random.nextInt(4) > 0) {
                    listed.add(random.nextInt(listed.size()), new Listed(host, random.nextInt(3), random.nextInt(3)));
                }
            }
            settings = random.nextInt(10) == 0 ? SETTINGS.get(random.nextInt(SETTINGS.size())) : settings;
            List<PoolConfig> config = config(settings, listed);
            Pool before = edited.named("p");

            edited = RoutedPools.of(edited.refresh(config, COOKIES));

            Pool after = edited.named("p");
            assertThat(describe(after))
                    .as("step %d", step)
                    .isEqualTo(describe(start(config).named("p")));
            for (Endpoint endpoint : before.endpoints()) {
                boolean stays = after.endpoints().stream()
                        .anyMatch(each -> each.identity().equals(endpoint.identity()));
                assertThat(after.has(endpoint)).isEqualTo(stays);
                assertThat(edited.removedEndpoints().contains(endpoint)).isEqualTo(!stays);
            }
        }
    }

    @Test
    void anEndpointThatStaysKeepsItsPlanAndItsToken() {
        List<Listed> listed = List.of(new Listed(1, 0, 1), new Listed(2, 0, 1), new Listed(3, 0, 1));
        Pools pools = start(config(SETTINGS.getFirst(), listed));
        Pool before = pools.named("p");

        Pool after = pools.refresh(config(SETTINGS.getFirst(), listed.subList(1, 3)), COOKIES)
                .named("p");

        assertThat(after.plan().members().get(1))
                .isSameAs(before.plan().members().get(2));
        assertThat(((CookieAffinity) after.affinityOrNull()).value(1))
                .isSameAs(((CookieAffinity) before.affinityOrNull()).value(2));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void underTheSameRoutesOnlyOtherSettingsReplaceTheReference(boolean sameSettings) {
        Pools pools = start(config(SETTINGS.getFirst(), List.of(new Listed(1, 0, 1))));
        PoolRef held = pools.ref("p");
        List<PoolConfig> next = config(SETTINGS.get(sameSettings ? 0 : 1), List.of(new Listed(2, 0, 1)));

        Pools after = RoutedPools.of(pools.nextUnderSameRoutes(next, null, Map.of(), COOKIES, sessions));
        after.activate(0);

        assertThat(held.replaced()).isEqualTo(!sameSettings);
        assertThat(held.get()).isSameAs((sameSettings ? after : pools).named("p"));
    }

    private Pools start(List<PoolConfig> config) {
        return RoutedPools.of(Pools.none(1, 3).next(config, null, Map.of(), COOKIES, sessions, Map.of()));
    }

    private static List<PoolConfig> config(String settings, List<Listed> listed) {
        String zones = IntStream.range(0, 3)
                .filter(zone -> listed.stream().anyMatch(each -> each.zone() == zone))
                .mapToObj(zone -> "{ name: z%d, role: %s, endpoints: %s }"
                        .formatted(
                                zone,
                                zone == 2 ? "backup" : "primary",
                                listed.stream()
                                        .filter(each -> each.zone() == zone)
                                        .map(each -> "{ address: '10.0.0.%d:80', weight: %d }"
                                                .formatted(each.host(), each.weight()))
                                        .toList()))
                .collect(Collectors.joining(", "));
        ConfigReader.Result result = ConfigReader.read("test.yaml", """
                listeners: [ { name: l, bind: "127.0.0.1:0", protocol: http, pool: p } ]
                pools: [ { name: p, %s, zones: [ %s ] } ]
                """.formatted(settings, zones));
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return ((ConfigReader.Valid) result).config().pools();
    }

    private List<String> describe(Pool pool) {
        List<String> lines = new ArrayList<>();
        for (int place = 0; place < pool.endpoints().size(); place++) {
            Endpoint endpoint = pool.endpoints().get(place);
            MemberPlan plan = pool.plan().members().get(place);
            assertThat(pool.placeOf(endpoint)).isEqualTo(place);
            assertThat(plan.traffic()).isSameAs(endpoint.traffic()).isSameAs(pool.table().traffic[place]);
            assertThat(plan.passOver()).isSameAs(endpoint.passOver()).isSameAs(pool.table().passOvers[place]);
            lines.add(endpoint + " " + plan.name() + " " + pool.tierOf(endpoint) + " " + plan.weight() + plan.check());
            if (pool.affinityOrNull() instanceof CookieAffinity cookie) {
                byte[] token = cookie.value(place);
                assertThat(cookie.endpointOrNull(cookie.find(token, 0, token.length)))
                        .isSameAs(endpoint);
                lines.add(Arrays.toString(token));
            } else {
                TableAffinity table = (TableAffinity) pool.affinityOrNull();
                assertThat(table.endpointOrNull(table.nameOf(place))).isSameAs(endpoint);
                lines.add(Long.toString(table.nameOf(place)));
            }
        }
        new Random(1)
                .longs(20)
                .forEach(key -> lines.add("" + pool.pickOrNull(workers.all().getFirst(), null, key, 0)));
        return lines;
    }
}
