package io.millrace.sessionsync.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.table.Pace;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which work of a node is done in steps. */
final class GivingWayTest {
    private static final int MANY = 50_000;
    private static final int STEPS = MANY / Pace.TABLE_STEP;

    private final DirectCluster cluster = new DirectCluster(1 << 16, 100_000);
    private final DirectCluster.Node a = cluster.newNode("a");
    private final DirectCluster.Node b = cluster.newNode("b");

    @BeforeEach
    void meet() {
        cluster.meet();
        cluster.turns(100);
    }

    @Test
    void aFewSessionsAreToldAndTakenInWithoutABreak() {
        cluster.assign(a, 1, 50);
        assertThat(b.replica.sessions()).isEqualTo(50);
        assertThat(a.steps + b.steps).isZero();
    }

    @Test
    void aFloodIsToldAndTakenInStepByStep() {
        cluster.assign(a, 1, MANY);
        assertThat(b.replica.sessions()).isEqualTo(MANY);
        assertThat(a.steps).isBetween(STEPS, 2 * STEPS);
        assertThat(b.steps).isBetween(STEPS, 2 * STEPS);
    }

    @Test
    void donorsGiveWayButNotTheNodeThatJoinsWhichHasNoClientsYet() {
        cluster.assign(a, 1, MANY);
        int before = a.steps + b.steps;
        DirectCluster.Node late = cluster.newNode("late");
        cluster.meet();
        cluster.turns(200);
        assertThat(late.replica.sessions()).isEqualTo(MANY);
        assertThat(a.steps + b.steps - before).isBetween(STEPS, 2 * STEPS);
        assertThat(late.steps).isZero();
    }
}
