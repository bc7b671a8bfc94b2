package io.millrace.sessionsync.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.table.TableShape;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SessionTransferTest {

    private static final long TABLE = 5;
    private static final long WALL_MILLIS = 1_700_000_000_000L;
    private static final TableShape SHAPE = TableShape.of(TABLE, KeyKind.HASH64, 60_000, 0, 100_000);

    private final Replica old = replica(1);
    private final Replica successor = replica(2);
    private final Publisher publisher = old.newPublisher(1 << 14);

    private static Replica replica(long incarnation) {
        Replica replica = Replica.alone(Settings.alone(new Member("node", incarnation)));
        replica.tables(List.of(SHAPE), 0, WALL_MILLIS);
        return replica;
    }

    private static long endpoint(Replica replica, long key) {
        return replica.tableOrNull(TABLE).newReader().endpoint(0, key, 0);
    }

    /** Returns whether more is to come. */
    private boolean copyBatch(boolean serving) throws IOException {
        SessionTransfer.Batch batch = old.transfer(0, WALL_MILLIS).nextBatch();
        successor.transfer(0, WALL_MILLIS).merge(batch.bytes(), serving);
        return batch.more();
    }

    @Test
    void theCopyEqualsATableThatChangesBetweenBatches() throws IOException {
        Random random = new Random(34);
        for (int key = 1; key <= 40_000; key++) {
            publisher.assigned(TABLE, 0, key, 1 + random.nextInt(9));
            if (key % 10_000 == 0) {
                old.turn(0, WALL_MILLIS);
            }
        }
        int batches = 0;
        do {
            batches++;
            for (int i = 0; i < 500; i++) {
                long key = 1L + random.nextInt(50_000);
                if (random.nextInt(4) == 0) {
                    publisher.voided(TABLE, 0, key);
                } else {
                    publisher.assigned(TABLE, 0, key, 1 + random.nextInt(9));
                }
            }
        } while (copyBatch(false));

        assertThat(batches).isGreaterThan(2);
        assertThat(LongStream.rangeClosed(1, 50_000).filter(key -> endpoint(old, key) != endpoint(successor, key)))
                .isEmpty();
        assertThat(old.transfer(0, WALL_MILLIS).nextBatch().bytes().remaining()).isZero();
    }

    @Test
    void aClientOfTheServingSuccessorKeepsItsEndpoint() throws IOException {
        copyBatch(false);
        successor.newPublisher(16).assigned(TABLE, 0, 1, 7);
        publisher.assigned(TABLE, 0, 1, 8);
        publisher.assigned(TABLE, 0, 1, 9);
        publisher.assigned(TABLE, 0, 2, 9);

        copyBatch(true);

        assertThat(List.of(endpoint(successor, 1), endpoint(successor, 2))).containsExactly(7L, 9L);
    }

    @Test
    void aTransferAfterAFailedOneHasAllSessions() throws IOException {
        publisher.assigned(TABLE, 0, 1, 7);
        old.transfer(0, WALL_MILLIS).nextBatch();
        old.endTransfer();

        copyBatch(false);

        assertThat(endpoint(successor, 1)).isEqualTo(7);
    }

    @Test
    void controlRecordsArriveWhole() throws IOException {
        old.say(ControlRecord.KEY, 0, 1, 42, 0, WALL_MILLIS);
        old.say(ControlRecord.VOID, 0, 7, 0, 0, WALL_MILLIS);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        old.transfer(0, WALL_MILLIS).writeControl(new DataOutputStream(bytes));
        successor
                .transfer(0, WALL_MILLIS)
                .readControl(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));

        assertThat(successor.controlOrNull(ControlRecord.KEY, 0, 1).value()).isEqualTo(42);
        assertThat(successor.controlRoot()).isEqualTo(old.controlRoot());
    }
}
