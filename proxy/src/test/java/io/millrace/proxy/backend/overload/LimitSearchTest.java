package io.millrace.proxy.backend.overload;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The first growth of a limit whose baseline includes a queue. A stretch is the logarithm of latency over baseline. */
final class LimitSearchTest {
    private static final int FIRST_LIMIT = 8;
    private static final double NATURAL = Math.log(0.5);
    private static final double QUICK = Math.log(0.1);
    private static final double SLOW = Math.log(8);

    /** The endpoint was slow at twice the first limit. */
    private final LimitSearch search =
            new LimitSearch(new Backlog(FIRST_LIMIT, 1, 40, 1e-7, 100_000_000, NATURAL, SLOW, false), false);

    @Test
    void aPromptResponseRaisesTheLimit() {
        search.onServed(NATURAL, true);

        assertThat(search.limit()).isEqualTo(FIRST_LIMIT + 1);
    }

    @Test
    void afterAMuchQuickerResponseOnlyUpToTwiceItsLatencyRaisesTheLimit() {
        search.onServed(QUICK, false);

        search.onServed(NATURAL, true);
        assertThat(search.limit()).isEqualTo(FIRST_LIMIT);

        search.onServed(QUICK + Math.log(2), true);
        assertThat(search.limit()).isEqualTo(FIRST_LIMIT + 1);
    }

    @Test
    void aQuickResponseFromBeforeASlowdownDoesNotStopTheGrowthAfterIt() {
        search.onServed(QUICK, false);
        search.steer(new Round.Result(SLOW, 0, 0), true, false, 0);
        assertThat(search.limit()).as("half the limit was no quicker").isEqualTo(2 * FIRST_LIMIT);

        search.onServed(SLOW, true);

        assertThat(search.limit()).isEqualTo(2 * FIRST_LIMIT + 1);
    }
}
