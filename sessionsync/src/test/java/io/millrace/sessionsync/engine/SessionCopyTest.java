package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SessionCopyTest {
    private static final TableShape SHAPE = TableShape.of(7, KeyKind.HASH64, 600_000, 0, 100_000);
    /** More than one slice. */
    private static final int SESSIONS = 50_000;

    private final ReplicaThread thread = ReplicaThread.alone(Settings.alone(new Member("a", 1)));

    @BeforeEach
    void fill() throws EngineException {
        thread.tables(List.of(SHAPE));
        thread.await((replica, now, wall) -> {
            for (int key = 1; key <= SESSIONS; key++) {
                replica.assign(SHAPE.name(), 0, key, 1 + key % 2, now, wall);
            }
        });
    }

    @AfterEach
    void close() {
        thread.close();
    }

    private SessionTable table() {
        return thread.replica().tableOrNull(SHAPE.name());
    }

    private long sessionsOf(long wanted) throws EngineException {
        return new SessionCopy(thread, 0).add(table(), endpoint -> endpoint == wanted);
    }

    @Test
    void restoresVoidedSessionsAlsoWhereTheyHaveMoved() throws EngineException {
        SessionCopy copy = new SessionCopy(thread, SESSIONS);
        assertThat(copy.add(table(), endpoint -> endpoint == 2)).isEqualTo(SESSIONS / 2);
        thread.forget(List.of(2L));
        thread.await((replica, now, wall) -> replica.assign(SHAPE.name(), 0, 1, 3, now, wall));
        assertThat(sessionsOf(2)).isZero();

        copy.restore();

        assertThat(List.of(sessionsOf(1), sessionsOf(2))).containsOnly(SESSIONS / 2L);
        assertThat(sessionsOf(3)).isZero();
    }

    @Test
    void restoresADroppedTableUpToTheLimit() throws EngineException {
        SessionCopy copy = new SessionCopy(thread, 1_000);
        assertThat(copy.add(table(), endpoint -> true)).isEqualTo(SESSIONS);
        thread.tables(List.of());
        thread.tables(List.of(SHAPE));

        copy.restore();

        assertThat(table().size()).isEqualTo(1_000);
    }
}
