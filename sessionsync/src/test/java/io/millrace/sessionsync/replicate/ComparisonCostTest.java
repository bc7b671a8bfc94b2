package io.millrace.sessionsync.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.control.SampleKinds;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.wire.FrameWriter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Comparisons while sessions end: those of nearly every bucket that have ended are removed on one node, and not yet on the others. */
@Tag("soak")
class ComparisonCostTest {

    /* What a comparison every 5 s takes at most to begin, and to come to its end. */
    private static final int TURNS_OF_ONE = 1_600;

    private final DirectCluster cluster = new DirectCluster(1 << 16, 400_000);
    private final DirectCluster.Node a = cluster.newNode("a");
    private final DirectCluster.Node b = cluster.newNode("b");
    private final DirectCluster.Node c = cluster.newNode("c");

    @BeforeEach
    void endSessions() {
        cluster.recording = false;
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, 50_000);
        cluster.nowNanos += TimeUnit.SECONDS.toNanos(700);
        cluster.turns(100);
        cluster.assign(a, 100_001, 200_000);
        assertThat(cluster.equal(a, b)).isTrue();
        a.replica.tableOrNull(1).sweep(cluster.nowNanos + TimeUnit.SECONDS.toNanos(100));
        assertThat(cluster.equal(a, b)).isFalse();
    }

    @Test
    void aNodeComparesOnceWithEachWhereThatBringsOnlyWhatItHasAndAgainWhenAMemberHasGone() {
        long before = a.replica.state().comparisons();
        cluster.turns(8_000);
        assertThat(a.replica.state().comparisons() - before)
                .as("in 40 s, one every 5 s otherwise")
                .isEqualTo(2);
        assertThat(a.replica.state().peers()).allMatch(peer -> peer.differences() == 0);

        leave(c);
        cluster.turns(TURNS_OF_ONE);

        assertThat(a.replica.state().comparisons() - before).isEqualTo(3);
    }

    @Test
    void verdictsThatGotLostAreToldSoon() {
        leave(c);
        ControlRecord drain =
                new ControlRecord(SampleKinds.DRAIN, 0, 99, HybridClock.version(cluster.wallMillis()), 1, 1);
        byte[] told = new FrameWriter(Pace.UNBROKEN)
                .begin(b.member.incarnation(), true)
                .control(drain)
                .end();
        a.replica.onFrame(b.member, told, 0, told.length, cluster.nowNanos, cluster.wallMillis());
        b.unheard = Lane.CONTROL;
        cluster.turns(TURNS_OF_ONE);
        assertThat(b.controls).isEmpty();

        b.unheard = null;
        cluster.turns(TURNS_OF_ONE);

        assertThat(b.controls).containsExactly(drain);
    }

    @Test
    void sessionsRefusedWhileAClockWasWrongAreFetchedSoonAfter() {
        leave(c);
        cluster.turns(TURNS_OF_ONE);
        b.wallOffsetMillis = -TimeUnit.HOURS.toMillis(2);
        cluster.assign(a, 400_001, 1);
        b.wallOffsetMillis = 0;
        assertThat(b.endpoint(400_001, cluster.nowNanos)).isZero();

        cluster.turns(TURNS_OF_ONE);

        assertThat(b.endpoint(400_001, cluster.nowNanos)).isEqualTo(9);
    }

    private void leave(DirectCluster.Node node) {
        cluster.nodes.remove(node.member);
        cluster.meet();
    }
}
