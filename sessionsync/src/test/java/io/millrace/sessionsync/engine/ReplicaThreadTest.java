package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.control.SampleKinds;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.TableShape;
import io.millrace.sessionsync.wire.FrameWriter;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class ReplicaThreadTest {

    private static final TableShape ONE = TableShape.of(1, KeyKind.IPV4, 60_000, 0, 1_000);
    private static final TableShape OTHER = TableShape.of(2, KeyKind.IPV4, 60_000, 0, 1_000);

    private final CountDownLatch stands = new CountDownLatch(1);
    private final CountDownLatch goesOn = new CountDownLatch(1);

    private void stand(ControlRecord record) {
        stands.countDown();
        try {
            goesOn.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void tellsTheLogOfSessionsThatAWrongClockRefuses() {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger(ReplicaThread.class);
        logger.addAppender(log);
        EngineCounters counters = new EngineCounters();
        Mailbox mailbox = new Mailbox(counters);
        Member peer = new Member("peer", 2);
        Entries entries = new Entries();
        entries.add(0, 7, HybridClock.version(HybridClock.CREDIBLE_LEAD_MILLIS + 2), 99);
        entries.describe(1, false, false, 0, 0);
        byte[] frame = new FrameWriter(Pace.UNBROKEN)
                .begin(peer.incarnation(), true)
                .range(1, 1, 2)
                .entries(1, KeyKind.IPV4, entries)
                .end();
        mailbox.putView(List.of(peer));
        mailbox.putFrame(peer, frame, 0, frame.length);
        Settings settings = Settings.of(new Member("node", 1), List.of(ONE));
        Replica replica = Replica.alone(settings);
        try (ReplicaThread thread = new ReplicaThread(replica, mailbox, counters, () -> 1).start()) {
            Await.until(() -> !log.list.isEmpty(), thread::state);
            assertThat(log.list.get(0).getFormattedMessage())
                    .startsWith("sessions: 1 of other nodes were refused")
                    .contains("ahead of this node's clock");
        } finally {
            logger.detachAppender(log);
        }
    }

    @Test
    void aTurnThatIsDueComesBeforeTheNextFrame() {
        List<String> done = new CopyOnWriteArrayList<>();
        Pace turns = new Pace() {
            @Override
            public void giveWay() {}

            @Override
            public void onTurn() {
                done.add("turn");
            }
        };
        EngineCounters counters = new EngineCounters();
        Mailbox mailbox = new Mailbox(counters);
        Member peer = new Member("peer", 2);
        mailbox.putView(List.of(peer));
        for (int subject = 1; subject <= 3; subject++) {
            ControlRecord drain = new ControlRecord(SampleKinds.DRAIN, 0, subject, HybridClock.version(1), 1, 1);
            byte[] frame = new FrameWriter(Pace.UNBROKEN)
                    .begin(peer.incarnation(), true)
                    .control(drain)
                    .end();
            mailbox.putFrame(peer, frame, 0, frame.length);
        }
        Settings settings = Settings.of(new Member("node", 1), List.of());
        Replica replica = new Replica(settings, (to, lane, frame) -> false, record -> takeLongerThanATurn(done), turns);
        try (ReplicaThread thread = new ReplicaThread(replica, mailbox, counters, () -> 1).start()) {
            Await.until(() -> done.size() >= 5, thread::state);
            assertThat(List.copyOf(done)).startsWith("frame", "turn", "frame", "turn", "frame");
        }
    }

    private static void takeLongerThanATurn(List<String> done) {
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(6);
        while (endNanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(endNanos - System.nanoTime());
        }
        done.add("frame");
    }

    @Test
    void tablesThatWereGivenUpDoNotComeLater() throws Exception {
        EngineCounters counters = new EngineCounters();
        Replica replica = new Replica(
                Settings.alone(new Member("node", 1)), (to, lane, frame) -> false, this::stand, Pace.UNBROKEN);
        ReplicaThread thread = new ReplicaThread(replica, new Mailbox(counters), counters, () -> 1).start();
        try {
            thread.say(SampleKinds.DRAIN, 0, 7, 1);
            stands.await();
            assertThatThrownBy(() -> thread.tables(List.of(ONE), 1))
                    .isInstanceOf(EngineException.class)
                    .hasMessageContaining("takes no orders");

            goesOn.countDown();

            thread.say(SampleKinds.DRAIN, 0, 7, 2);
            thread.tables(List.of(OTHER));
            assertThat(replica.tableOrNull(1)).isNull();
            assertThat(replica.tableOrNull(2)).isNotNull();
            assertThatThrownBy(() -> thread.tables(List.of(ONE, ONE)))
                    .isInstanceOf(EngineException.class)
                    .hasMessageContaining("different names");
        } finally {
            thread.close();
        }
    }
}
