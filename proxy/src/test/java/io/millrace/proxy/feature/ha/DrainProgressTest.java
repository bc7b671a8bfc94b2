package io.millrace.proxy.feature.ha;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.feature.ha.DrainProgress.Facts;
import io.millrace.proxy.feature.ha.DrainProgress.Phase;
import io.millrace.sessionsync.shared.SharedRecord;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The holder of an address is drained, with a grace time of 30 s. */
class DrainProgressTest {

    private boolean hasConnections = true;
    private final DrainProgress progress = new DrainProgress(_ -> hasConnections);
    private @Nullable Decision drain = drain("draining", 1);
    private boolean hasSuccessor = true;
    private boolean holds = true;
    private boolean takenOver;
    private boolean vacant;
    private Duration delay = Duration.ZERO;

    private static Decision drain(String value, long version) {
        SharedRecord.Author author = new SharedRecord.Author("lb-2", "me", "here", "", 0);
        SharedRecord.RecordKey key = new SharedRecord.RecordKey("node-state", "lb-1");
        return new Decision(new SharedRecord(key, version, value, author, SharedRecord.FOREVER), OverrideScope.CLUSTER);
    }

    private Phase at(int seconds) {
        Facts facts = new Facts(drain, hasSuccessor, holds, takenOver, vacant, Duration.ofSeconds(30), delay);
        boolean changed;
        do {
            changed = progress.advance(facts, Duration.ofSeconds(seconds).toNanos());
        } while (changed);
        return progress.phase();
    }

    @Test
    void theHolderStaysReadyForItsConnectionsAndIsDrainedOnceAPeerHoldsTheAddress() {
        assertThat(at(0)).isEqualTo(Phase.DRAINING);
        hasConnections = false;
        assertThat(at(1)).isEqualTo(Phase.MOVING);
        holds = false;
        assertThat(at(2)).isEqualTo(Phase.MOVING);
        takenOver = true;
        assertThat(at(3)).isEqualTo(Phase.DRAINED);
        drain = null;
        assertThat(at(4)).isEqualTo(Phase.IN_SERVICE);
    }

    @Test
    void connectionsDelayTheMoveOnlyForTheGraceTime() {
        at(0);
        assertThat(at(29)).isEqualTo(Phase.DRAINING);
        assertThat(at(30)).isEqualTo(Phase.MOVING);
    }

    @Test
    void aNodeWithoutAnAddressIsUnreadyAtOnceAndDrainedAfterTheDelay() {
        holds = false;
        takenOver = true;
        delay = Duration.ofSeconds(2);
        assertThat(at(0)).isEqualTo(Phase.MOVING);
        assertThat(at(2)).isEqualTo(Phase.DRAINED);
    }

    @Test
    void onlyAForcedDrainLastsWithoutASuccessor() {
        holds = false;
        assertThat(at(0)).isEqualTo(Phase.MOVING);
        hasSuccessor = false;
        assertThat(at(1)).isEqualTo(Phase.SUSPENDED);
        hasSuccessor = true;
        assertThat(at(2)).isEqualTo(Phase.MOVING);
        hasSuccessor = false;
        vacant = true;
        drain = drain("forced", 2);
        assertThat(at(3)).isEqualTo(Phase.DRAINED);
    }

    @Test
    void anAddressThatNoPeerTakesSuspendsTheDrainUntilItIsRepeated() {
        holds = false;
        at(0);
        vacant = true;
        assertThat(at(6)).isEqualTo(Phase.SUSPENDED);
        vacant = false;
        holds = true;
        assertThat(at(100)).isEqualTo(Phase.SUSPENDED);
        drain = drain("draining", 2);
        assertThat(at(101)).isEqualTo(Phase.DRAINING);
    }

    @Test
    void aLateTakeoverResumesTheDrain() {
        holds = false;
        at(0);
        vacant = true;
        assertThat(at(6)).isEqualTo(Phase.SUSPENDED);
        vacant = false;
        takenOver = true;
        assertThat(at(7)).isEqualTo(Phase.DRAINED);
    }
}
