package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.store.StateDirectory;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReplacedSetsTest {
    private Instant now = Instant.parse("2026-12-31T00:00:00Z");

    private static String consul(int port) {
        return new SourceConfig.OfConsul(
                        new RegistryServer(URI.create("http://127.0.0.1:8500"), null, null),
                        "pay",
                        null,
                        null,
                        "zone",
                        port)
                .identity();
    }

    @Test
    void formatVersion1IsUsedForADayAndOnlyWithTheSameSettings() throws IOException {
        ReplacedSets sets =
                new ReplacedSets(new StateDirectory(Path.of("src/test/resources/io/millrace/proxy/state")), () -> now);
        assertThat(ScriptedRegistry.texts(sets.find("pay", consul(80)).instances()))
                .containsExactly("north 192.0.2.51:80 5 READY");
        assertThat(sets.find("pay", consul(81))).isNull();
        now = now.plusSeconds(1);
        assertThat(sets.find("pay", consul(80))).isNull();
    }

    @Test
    void theOldestSetsLeaveAtTheLimit() {
        ReplacedSets sets = new ReplacedSets(null, () -> now);
        var endpoint = new StoredSet.StoredEndpoint("192.0.2.1:80", null, 1, "a", 0, Instance.State.READY);
        for (String pool : List.of("a", "b", "c", "d", "e")) {
            sets.add(new StoredSet(1, pool, "consul pay", consul(80), Collections.nCopies(10_000, endpoint)));
        }
        assertThat(sets.all()).map(each -> each.set().pool()).containsExactly("b", "c", "d", "e");
    }
}
