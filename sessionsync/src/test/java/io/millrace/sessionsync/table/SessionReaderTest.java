package io.millrace.sessionsync.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.key.KeyKind;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SessionReaderTest {

    private static final int KEYS = 2_000;

    @Test
    void seesNoMixtureOfSessionsWhileTheyMoveAboutInTheTable() {
        SessionTable table = filled();
        CompletableFuture<Long> reading = CompletableFuture.supplyAsync(() -> wrongAnswers(table, 400_000));
        Random random = new Random(1);
        for (int step = 1; !reading.isDone(); step++) {
            long key = random.nextInt(KEYS);
            table.assign(key, ~key, endpoint(key, step), 0, TableRig.NOON + step);
            long passing = 1_000_000 + random.nextInt(KEYS * 4);
            table.assign(passing, passing, 1 + step, 0, TableRig.NOON);
            if (step % 1_000 == 0) {
                table.voids().add(2, step);
            }
        }
        assertThat(reading.join()).isZero();
    }

    @RepeatedTest(20)
    @Tag("soak")
    void findsEverySessionInManyRounds() {
        findsEverySessionWhileShardsGrowIntoEachOthersPages();
    }

    @RepeatedTest(5)
    void findsEverySessionWhileShardsGrowIntoEachOthersPages() {
        SessionTable table = filled();
        CompletableFuture<Void> growing = CompletableFuture.runAsync(
                () -> LongStream.range(KEYS, 50_000).forEach(key -> table.assign(key, key, 1, 0, TableRig.NOON)));
        do {
            assertThat(wrongAnswers(table, KEYS)).isZero();
        } while (!growing.isDone());
        growing.join();
    }

    private static SessionTable filled() {
        SessionTable table = new SessionTable(
                TableShape.of(1, KeyKind.HASH128, 60_000, 0, 50_000), new Voids(), new HybridClock(), 1, Pace.UNBROKEN);
        for (long key = 0; key < KEYS; key++) {
            table.assign(key, ~key, endpoint(key, 0), 0, TableRig.NOON);
        }
        return table;
    }

    /* A key that stays is always found, at one of its own endpoints. */
    private static long wrongAnswers(SessionTable table, int lookUps) {
        SessionReader reader = table.newReader();
        Random random = new Random(2);
        long wrong = 0;
        for (int i = 0; i < lookUps; i++) {
            long key = random.nextInt(KEYS);
            long endpoint = reader.endpoint(key, ~key, 0);
            wrong += endpoint >>> 32 == key + 1 ? 0 : 1;
        }
        return wrong;
    }

    private static long endpoint(long key, int step) {
        return key + 1 << 32 | step;
    }
}
