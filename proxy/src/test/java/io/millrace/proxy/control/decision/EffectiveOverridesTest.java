package io.millrace.proxy.control.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.PoolIdentities;
import io.millrace.sessionsync.shared.SharedMap;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class EffectiveOverridesTest {

    private static final long NOW = 100;

    @Test
    void theLatestRecordOfEachTargetAppliesInEveryOrderOfArrival() {
        List<SharedRecord> records = new ArrayList<>(List.of(
                state("app/a/one", 1, "ready"),
                state("app/a/two", 2, "maintenance"),
                state("app/a", 3, "maintenance"),
                state("a", 4, "draining"),
                state("app/a/three", 5, "ready"),
                state("app/b", 6, "draining"),
                state("b", 7, null),
                state("app/b/one", 8, null)));
        for (int seed = 0; seed < 50; seed++) {
            Collections.shuffle(records, new Random(seed));
            SharedMap map = new SharedMap(() -> {});
            records.forEach(record -> map.merge(List.of(record)));

            assertThat(effective(List.of(), map.snapshot().records()))
                    .containsExactly(
                            "app/a/two maintenance",
                            "app/a maintenance",
                            "a draining",
                            "app/a/three ready",
                            "app/b draining");
        }
    }

    @Test
    void anOverrideOfTheNodeHidesAnEarlierOneOfTheClusterWhileItLasts() {
        List<SharedRecord> cluster = List.of(state("a", 2, "maintenance"));
        SharedRecord own = state("a", 3, "draining");
        SharedRecord expired = new SharedRecord(own.key(), 3, own.value(), own.author(), NOW);

        assertThat(effective(List.of(own), cluster)).containsExactly("a draining");
        assertThat(effective(List.of(expired), cluster)).containsExactly("a maintenance");
        assertThat(effective(List.of(state("a", 3, null)), cluster)).containsExactly("a maintenance");
        assertThat(effective(List.of(own), List.of(state("a", 4, null)))).isEmpty();
    }

    @Test
    void valuesOfALaterVersionAreIgnored() {
        assertThat(effective(List.of(), List.of(state("a", 1, "hibernating")))).isEmpty();
    }

    private static List<String> effective(List<SharedRecord> node, List<SharedRecord> cluster) {
        return PoolOverrides.effective(new DecisionView(node, cluster, NOW), PoolIdentities.NONE).stream()
                .map(active -> active.decision().key().subject() + " "
                        + active.decision().value())
                .toList();
    }

    private static SharedRecord state(String subject, long version, String value) {
        return new SharedRecord(
                new RecordKey("state", subject),
                version,
                value,
                new Author("n0", "ann", "", "", 1),
                SharedRecord.FOREVER);
    }
}
