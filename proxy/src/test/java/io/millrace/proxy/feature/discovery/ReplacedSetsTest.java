package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.compat.Baselines;
import io.millrace.proxy.compat.ReleasedJson;
import io.millrace.proxy.control.store.StateDirectory;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

final class ReplacedSetsTest {
    private Instant now = Instant.parse("2026-12-31T00:00:00Z");

    private static String consul(String url, @Nullable Integer port) {
        return new SourceConfig.OfConsul(
                        new RegistryServer(URI.create(url), null, null), "pay", "v2", "east", "zone", port)
                .identity();
    }

    /** The files with the URL of each release's Consul agent. */
    static List<Path> releases() throws IOException {
        return Baselines.ofEveryRelease("stored/services.txt");
    }

    @ParameterizedTest
    @MethodSource("releases")
    void theFileOfAReleaseIsUsedForADayAndOnlyWithTheSameSettings(Path agent, @TempDir Path directory)
            throws IOException {
        String url = Files.readString(agent).strip();
        String identity = consul(url, null);
        Path state = directory.resolve("state");
        Baselines.copy(agent.resolveSibling("state"), state);
        JsonNode released = new ObjectMapper()
                .readTree(state.resolve("discovery/pay@" + identity + ".json").toFile());
        now = Instant.ofEpochMilli(released.path("replacedMillis").asLong()).plus(Duration.ofDays(1));
        ReplacedSets sets = new ReplacedSets(new StateDirectory(state), () -> now);

        StoredSet found = sets.find("pay", identity);

        ReleasedJson.assertContains(new ObjectMapper().valueToTree(found), released.path("set"), "set");
        assertThat(ScriptedRegistry.texts(found.instances())).hasSize(3).contains("north 192.0.2.51:80 5 READY");
        assertThat(sets.find("pay", consul(url, 81))).isNull();
        now = now.plusSeconds(1);
        assertThat(sets.find("pay", identity)).isNull();
    }

    @Test
    void theOldestSetsLeaveAtTheLimit() {
        ReplacedSets sets = new ReplacedSets(null, () -> now);
        var endpoint = new StoredSet.StoredEndpoint("192.0.2.1:80", null, 1, "a", 0, Instance.State.READY);
        for (String pool : List.of("a", "b", "c", "d", "e")) {
            sets.add(new StoredSet(
                    1, pool, "consul pay", consul("http://127.0.0.1:8500", 80), Collections.nCopies(25_000, endpoint)));
        }
        assertThat(sets.all()).map(each -> each.set().pool()).containsExactly("b", "c", "d", "e");
    }
}
