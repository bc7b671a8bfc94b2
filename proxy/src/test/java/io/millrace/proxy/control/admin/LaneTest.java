package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LaneTest {

    private final Lane lane = new Lane(new Budget(10, 0));

    private void add(String what) {
        lane.add(what, () -> null, answer -> {}, 0);
    }

    @Test
    void nothingIsReadyUntilTheBudgetHasRecovered() {
        add("one");
        add("another");
        lane.next();
        assertThat(lane.spend(Budget.FIRST_NANOS, 0)).isZero();
        assertThat(lane.isReady()).isTrue();
        assertThat(lane.spend(1_000, 0)).isEqualTo(10_000);
        assertThat(lane.isReady()).isFalse();
        lane.rested();
        assertThat(lane.isReady()).isTrue();
    }

    @Test
    void whatIsAskedAgainKeepsItsPlace() {
        add("status");
        add("pools");
        add("status");
        assertThat(lane.next().askers()).hasSize(2);
        assertThat(lane.next().askers()).hasSize(1);
        assertThat(lane.isReady()).isFalse();
    }
}
