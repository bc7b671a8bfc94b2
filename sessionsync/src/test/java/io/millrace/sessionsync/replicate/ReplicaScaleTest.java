package io.millrace.sessionsync.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A million sessions: all nodes' work in one thread, so the printed times are those of the processor, with no network between.
 *
 * <p>With ten million: {@code _JAVA_OPTIONS=-Xmx6g mvn -Psoak -pl sessionsync -Dtest=ReplicaScaleTest -Dmillrace.sessions=10000000 test}.
 */
@Tag("soak")
class ReplicaScaleTest {

    private static final int MILLION = 1_000_000;
    private static final int SESSIONS = Integer.getInteger("millrace.sessions", MILLION);

    private final DirectCluster cluster = new DirectCluster(1 << 16, Math.max(4 * MILLION, SESSIONS));
    private final DirectCluster.Node a = cluster.newNode("a");
    private final DirectCluster.Node b = cluster.newNode("b");

    @Test
    void aLateJoinerHasAMillionSessionsInSixtyBytesEach() {
        cluster.recording = false;
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, SESSIONS);
        cluster.turns(10);
        assertThat(cluster.equal(a, b)).isTrue();
        DirectCluster.Node late = cluster.newNode("late");
        long began = System.nanoTime();
        cluster.meet();
        while (!late.replica.state().ready()) {
            cluster.turns(1);
        }
        long tookMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
        System.out.println("joining: " + tookMillis + " ms, "
                + late.replica.tableOrNull(1).memoryBytes() / SESSIONS + " bytes a session");
        assertThat(late.replica.state().reason()).startsWith("has what ");
        assertThat(cluster.equal(a, late)).isTrue();
        assertThat(late.replica.tableOrNull(1).memoryBytes() / SESSIONS).isLessThanOrEqualTo(60);
    }

    @Test
    void aMillionDifferencesAreMendedWithinFiveSimulatedSeconds() {
        cluster.recording = false;
        cluster.meet();
        cluster.turns(100);
        cluster.part(a);
        cluster.part(b);
        cluster.assign(a, 1, MILLION / 2);
        cluster.assign(b, MILLION, MILLION / 2);
        long began = System.nanoTime();
        long beganSimulated = cluster.nowNanos;
        cluster.meet();
        while (!cluster.equal(a, b)) {
            cluster.turns(1);
        }
        long tookMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
        long turnsMillis = TimeUnit.NANOSECONDS.toMillis(cluster.nowNanos - beganSimulated);
        System.out.println("heal: " + tookMillis + " ms, in turns " + turnsMillis + " ms");
        assertThat(a.replica.tableOrNull(1).size()).isEqualTo(MILLION);
        assertThat(turnsMillis).isLessThanOrEqualTo(5_000);
    }
}
