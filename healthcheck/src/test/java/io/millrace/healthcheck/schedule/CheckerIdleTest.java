package io.millrace.healthcheck.schedule;

import static io.millrace.healthcheck.schedule.CheckerRig.USUAL;
import static io.millrace.healthcheck.schedule.CheckerRig.check;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The pause of the ticks while no probe is under way. */
class CheckerIdleTest {
    private final CheckerRig rig = new CheckerRig();
    private final Checker checker = rig.checker;
    private final Check one = check(1, USUAL);
    private long lastStartMillis;

    @BeforeEach
    void pause() {
        rig.begin(one);
        lastStartMillis = rig.awaitStart(one);
        rig.run(100);
    }

    @Test
    void wakesAFewTimesASecondAndKeepsTheInterval() {
        rig.clockReads = 0;
        assertThat(rig.awaitStart(one) - lastStartMillis).isEqualTo(2000);
        assertThat(rig.clockReads).isLessThan(12);
        assertThat(checker.counts().stalls()).isZero();
        assertThat(checker.counts().delayed()).isZero();
    }

    @Test
    void probesASuspectAtOnce() {
        checker.suspect(one);
        assertThat(rig.awaitStart(one) - lastStartMillis).isEqualTo(101);
    }

    @Test
    void probesARestartedCheckAtOnce() {
        checker.restart(one, 0);
        assertThat(rig.awaitStart(one) - lastStartMillis).isEqualTo(101);
    }

    @Test
    void probesANewCheckAtOnce() {
        Check two = check(2, USUAL);
        rig.apply(List.of(one, two));
        checker.startAtOnce(two, 0);
        assertThat(rig.awaitStart(two) - lastStartMillis).isEqualTo(101);
    }

    @Test
    void repeatsAProbeAtTheFastInterval() {
        checker.repeatAtFastInterval(one);
        assertThat(rig.awaitStart(one) - lastStartMillis).isEqualTo(500);
    }

    @Test
    void countsOnlyThePartOfAStallThatDelaysATick() {
        rig.stall(1000);
        rig.turn();
        assertThat(checker.counts().stalls()).isEqualTo(1);
        assertThat(TimeUnit.NANOSECONDS.toMillis(checker.counts().longestStallNanos()))
                .isBetween(750L, 1000L);
    }
}
