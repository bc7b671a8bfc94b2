package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.EndpointConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.testing.LargeConfigs;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConfigMemoryTest {
    private static final long MIB = 1024 * 1024;

    /** It leaves 1 MiB to the file, and 1.5 MiB more to discovery. */
    private static final long HEAP_BYTES = 24 * MIB;

    private final ConfigMemory memory = new ConfigMemory(HEAP_BYTES, 2, null);

    private static Config read(String text) {
        return ((ConfigReader.Valid) ConfigReader.read("test.yaml", text)).config();
    }

    private static Config pools(int count, int endpoints, String keys) {
        return read(LargeConfigs.withPools(count, endpoints, keys));
    }

    private static List<EndpointConfig> endpoints(PoolConfig pool) {
        return pool.zones().getFirst().endpoints();
    }

    @Test
    void refusesWithTheHeapThatIsEnough() {
        Config large = pools(20, 1, "balance: maglev, hash: { on: source },");

        assertThat(memory.problemOf(large))
                .startsWith("needs a Java heap of at least 27 MiB with 2 workers, and this process has 24 MiB")
                .contains("-Xmx64m");
        assertThat(new ConfigMemory(27 * MIB, 2, null).problemOf(large)).isNull();
        assertThat(memory.problemOf(pools(20, 1, ""))).isNull();
    }

    @Test
    void countsRoutesSessionTablesAndWorkers() {
        assertThat(memory.problemOf(read(LargeConfigs.with(LargeConfigs.routes(300), "", ""))))
                .isNotNull();
        assertThat(memory.problemOf(pools(4, 1, "affinity: { table: { on: source } },")))
                .isNotNull();
        assertThat(new ConfigMemory(HEAP_BYTES, 64, null).problemOf(pools(20, 1, "")))
                .contains("64 workers");
    }

    @Test
    void aNodeMayKeepTheSizeThatItStartedWith() {
        ConfigMemory started = new ConfigMemory(HEAP_BYTES, 2, pools(1, 400, ""));

        assertThat(started.problemOf(pools(1, 400, "balance: least-request,"))).isNull();
        assertThat(started.problemOf(pools(1, 401, ""))).isNotNull();
    }

    @Test
    void aSwitchCostsOnlyWhatItBuilds() {
        ConfigSize size = memory.size();
        Config before = pools(1, 400, "");
        long whole = size.of(before);

        assertThat(size.ofSwitch(before, before.pools().stream(), pools(1, 400, "")))
                .isZero();
        assertThat(size.ofSwitch(before, before.pools().stream(), pools(1, 401, "")))
                .isBetween(1L, whole / 10);
        assertThat(size.ofSwitch(before, before.pools().stream(), pools(1, 400, "tls: {},")))
                .isGreaterThan(whole * 9 / 10);
    }

    @Test
    void aSwitchCountsTheResolvedEndpointsThatItBuildsAgain() {
        String named = LargeConfigs.with("", "", "  - { name: p0, endpoints: [ app.example:80 ], KEYS }\n");
        Config before = read(named.replace("KEYS", ""));
        List<PoolConfig> resolved = pools(1, 400, "").pools();

        assertThat(memory.size()
                        .ofSwitch(before, resolved.stream(), read(named.replace("KEYS", "balance: least-request"))))
                .isLessThan(MIB);
        assertThat(memory.size().ofSwitch(before, resolved.stream(), read(named.replace("KEYS", "tls: {}"))))
                .isGreaterThan(MIB);
    }

    @Test
    void cutsOnlyTheLargestDiscoveredZones() {
        Config file = pools(2, 1, "");
        List<PoolConfig> resolved = read(LargeConfigs.with(
                        "", "", LargeConfigs.pools("p", 1, 1000, "") + LargeConfigs.pools("q", 1, 50, "")))
                .pools();

        FittedPools fitted = FittedPools.NONE.next(file, resolved, memory);

        long limitBytes = memory.size().of(file) + 3 * MIB / 2;
        assertThat(fitted.configBytes()).isBetween(limitBytes - 4096, limitBytes);
        assertThat(fitted.configBytes() - memory.size().ofPools(fitted.pools())).isGreaterThan(1000 * 400);
        assertThat(fitted.pools().get(2)).isSameAs(resolved.get(2));
        assertThat(fitted.problem())
                .startsWith((1000 - endpoints(fitted.pools().get(1)).size()) + " endpoints from discovery or DNS");
        assertThat(fitted.next(file, pools(2, 100, "").pools(), memory).problem())
                .isNull();
    }

    @Test
    void keepsTheEndpointsInUseAndThoseOfTheFile() {
        Config file = pools(1, 1, "");
        PoolConfig all = pools(1, 1000, "").pools().get(1);
        List<EndpointConfig> inUse = endpoints(all).subList(900, 1000);
        PoolConfig active = all.with(List.of(all.zones().getFirst().with(inUse)));
        PoolConfig reversed =
                all.with(List.of(all.zones().getFirst().with(endpoints(all).reversed())));
        FittedPools before = FittedPools.NONE.next(file, List.of(active), memory);

        for (PoolConfig resolved : List.of(all, reversed)) {
            assertThat(endpoints(
                            before.next(file, List.of(resolved), memory).pools().getFirst()))
                    .hasSizeLessThan(1000)
                    .containsAll(inUse)
                    .contains(endpoints(all).getFirst());
        }
    }
}
