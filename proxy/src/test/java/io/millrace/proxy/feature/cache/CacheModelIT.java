package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The two rules of the cache, under seeded users, headers and backend faults: a client gets only what the backend would
 * have let it have, and no client is worse off than without the cache. The seeds run side by side, each with its own pool.
 */
final class CacheModelIT {

    private static final int SEEDS = 100;

    @Test
    @Tag("cache")
    void bothRulesHold() throws Exception {
        assertRulesHold(Long.getLong("millrace.test.seed", 0));
    }

    @ParameterizedTest
    @Tag("soak")
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9})
    void bothRulesHoldForMoreSeeds(int batch) throws Exception {
        assertRulesHold((long) batch * SEEDS);
    }

    private static void assertRulesHold(long first) throws Exception {
        List<ModelRun> runs =
                LongStream.range(first, first + SEEDS).mapToObj(ModelRun::new).toList();
        try (RecordingBackend backend = RecordingBackend.start(connection -> {
                    for (WireRequest each = connection.requestOrNull();
                            each != null;
                            each = connection.requestOrNull()) {
                        ModelRun run =
                                runs.get((int) (Long.parseLong(each.target().substring(1)) - first));
                        if (!run.respond(each, connection)) {
                            connection.halfClose();
                        }
                    }
                });
                TestNode node = TestNode.start(2, config(runs, backend.address()));
                Background threads = new Background()) {
            List<Future<List<String>>> results = runs.stream()
                    .map(run -> threads.start(() -> run.play(node.web())))
                    .toList();
            List<String> violations = new ArrayList<>();
            for (Future<List<String>> result : results) {
                violations.addAll(result.get());
            }
            assertThat(String.join("\n", violations)).isEmpty();
            for (String outcome : List.of("hit", "stale", "stale_on_error", "collapsed", "revalidated")) {
                assertThat(node.meter("millrace.policy.actions", "policy", "cache", "outcome", outcome))
                        .as("the seeds reach the outcome %s", outcome)
                        .isPositive();
            }
        }
    }

    private static String config(List<ModelRun> runs, String backend) {
        List<String> routes = runs.stream()
                .map(run -> "{ match: { path: /%d }, pool: p%d, cache: %s }"
                        .formatted(run.seed, run.seed, run.page.cache()))
                .toList();
        List<String> pools = runs.stream()
                .map(run -> "{ name: p%d, endpoints: [ \"%s\" ] }".formatted(run.seed, backend))
                .toList();
        return """
                cache: { size: 16MiB }
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, routes: %s } ]
                pools: %s
                """.formatted(routes, pools);
    }
}
