package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.ClusterListener;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.SampleKinds;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Test;

class WakeUpTest {

    private static final Member PEER = new Member("peer", 2);

    private final EngineCounters counters = new EngineCounters();
    private final Mailbox mailbox = new Mailbox(counters);
    private final Replica replica = Replica.alone(Settings.alone(new Member("node", 1)));

    /** Never started: the test takes its place. */
    private final ReplicaThread thread = new ReplicaThread(replica, mailbox, counters, () -> 1);

    private boolean wakes(Runnable work) throws InterruptedException {
        while (mailbox.take(replica, 0, () -> 1)) {}
        mailbox.forgetWakeUps();
        work.run();
        return mailbox.sleep(0);
    }

    @Test
    void sessionsOrdersAndTheNetworkEndASleep() throws InterruptedException {
        assertThat(wakes(() -> replica.newPublisher(4).bound(1, 0, 1, 7))).isTrue();
        assertThat(wakes(() -> thread.say(SampleKinds.DRAIN, 0, 7, 1))).isTrue();
        assertThat(wakes(() -> mailbox.putFrame(PEER, new byte[1], 0, 1))).isTrue();
        assertThat(wakes(() -> mailbox.putView(List.of()))).isTrue();
        assertThat(wakes(() -> replica.cutOff(true))).isTrue();
        assertThat(wakes(() -> replica.cutOff(true))).isFalse();
        assertThat(wakes(thread::close)).isTrue();
    }

    @Test
    void changesOfTheSharedStateEndASleep() throws InterruptedException {
        SharedState shared = new SharedState(new SharedState.Listener() {
            @Override
            public void onRecords() {}

            @Override
            public void onReports(int topic) {}
        });
        var author = new SharedRecord.Author("node", "test", "", "", 1);
        var record = new SharedRecord(new SharedRecord.RecordKey("a", "b"), 1, "on", author, SharedRecord.FOREVER);

        assertThat(wakes(() -> replica.share(shared))).isTrue();
        assertThat(wakes(() -> shared.write(List.of(record)))).isTrue();
        assertThat(wakes(() -> shared.messages().send("peer", 1, new byte[1]))).isTrue();
        assertThat(wakes(() -> shared.reports().publish(1, new byte[1]))).isTrue();
        assertThat(wakes(() -> shared.reports().publish(1, new byte[1]))).isFalse();
    }

    @Test
    void aFrameThatStillWaitsPreventsASleep() throws InterruptedException {
        mailbox.putFrame(PEER, new byte[1], 0, 1);
        mailbox.forgetWakeUps();
        assertThat(mailbox.sleep(0)).isTrue();
    }

    @Test
    void aHeartbeatWaitsForTheNextTurnAndKeepsItsTime() throws InterruptedException {
        List<Long> times = new ArrayList<>();
        ClusterListener listener = new ClusterListener() {
            @Override
            public void onMembers(Collection<Member> others, long nowNanos) {}

            @Override
            public void onFrame(Member from, byte[] bytes, int offset, int length, long nowNanos, long wallMillis) {
                times.add(nowNanos);
            }
        };

        assertThat(wakes(() -> mailbox.putHeartbeat(PEER, new byte[1], 42))).isFalse();
        mailbox.take(listener, 0, () -> 1);
        assertThat(times).containsExactly(42L);
    }
}
