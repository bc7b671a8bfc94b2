package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Seeded interleavings of lookup, join, leave, completion, timers, purge and eviction. {@link FillWorld} checks that:
 *
 * <ol>
 *   <li>Concurrent misses cause one backend request, unless something fails, expires or is removed.
 *   <li>A client that arrives after a purge gets no body that was requested before it.
 *   <li>A follower's wait has a timer and ends once. The first storable response ends it, with a readable body.
 *   <li>Every refresh has a deadline after which the stale response is served.
 *   <li>A fill is not cancelled while it has users. Without users, its time is limited.
 *   <li>No fill, timer, watch, background permit or memory is left at the end.
 * </ol>
 */
final class FillMachineTest {
    @Test
    void interleavingsKeepTheInvariants() {
        run(0, 500);
    }

    @Test
    @Tag("cache")
    void manyMoreDoToo() {
        run(500, 10_000);
    }

    private static void run(int firstSeed, int endSeed) {
        Set<String> reached = new HashSet<>();
        for (int seed = firstSeed; seed < endSeed; seed++) {
            try {
                new FillWorld(seed, reached).run();
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed + ": " + failure, failure);
            }
        }
        assertThat(reached)
                .contains("Begun", "Arrived", "Failed", "STALLED", "OVERDUE", "STREAMING")
                .contains("304", "offer refused", "background");
    }
}
