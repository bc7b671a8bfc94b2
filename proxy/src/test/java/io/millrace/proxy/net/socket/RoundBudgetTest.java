package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RoundBudgetTest {

    private final RoundBudget budget = new RoundBudget();

    /** How many turns there are in a round, each of which moves {@code bytes}. */
    private int turns(long bytes, long round) {
        int turns = 1;
        while (budget.hasTimeAfter(bytes, round)) {
            turns++;
        }
        return turns;
    }

    @Test
    void aRoundHasEightTurnsOfUsualPipesAndTwoOfLargeOnes() {
        assertThat(turns(64 * 1024, 1)).isEqualTo(8);
        assertThat(turns(256 * 1024, 2)).isEqualTo(2);
    }

    @Test
    void whatMovesLittleWaitsForMore() {
        assertThat(turns(RoundBudget.LEAST_BYTES - 1, 1)).isEqualTo(1);
    }

    @Test
    void whatIsUsedUpIsThereAgainInTheNextRoundOnly() {
        assertThat(budget.hasTimeAfter(RoundBudget.BYTES, 1)).isFalse();
        assertThat(budget.hasTimeAfter(RoundBudget.LEAST_BYTES, 1)).isFalse();
        assertThat(budget.hasTimeAfter(RoundBudget.LEAST_BYTES, 2)).isTrue();
    }
}
