package io.millrace.sessionsync.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ShardTest {

    private static final int KEYS = 24;

    @Test
    void aWriterThatStandsStillInTheMiddleHidesNoKeyAndShowsNothingHalfDone() {
        Shard shard = crowded(0);
        long[] seen = new long[Slots.HI + 1];
        for (long changing = 1; changing <= KEYS; changing++) {
            int slot = slot(shard, changing);
            shard.begin(slot);
            shard.setMeta(slot, -1);
            for (long key = 1; key <= KEYS; key++) {
                assertThat(isWhole(shard, key, seen)).as("key %d", key).isTrue();
            }
            shard.end();
            assertThat(isWhole(shard, changing, seen)).isFalse();
            put(shard, changing, 0);
        }
    }

    /* Keys that stay stand behind those that go, so that they move up. */
    @Test
    void aKeyThatStaysIsAlwaysFoundWholeWhileItChangesMovesUpAndTheArrayGrows() {
        AtomicReference<Shard> current = new AtomicReference<>(crowded(0));
        CompletableFuture<Integer> reading = CompletableFuture.supplyAsync(() -> wrongAnswers(current));
        for (int round = 1; !reading.isDone(); round++) {
            Shard written = crowded(round);
            current.set(written);
            for (long key = 1; key <= KEYS; key++) {
                written.remove(slot(written, passing(key, round)));
                put(written, key, round);
            }
            for (long key = 1; key <= 2 * KEYS; key++) {
                put(written, passing(key, round), 0);
            }
        }
        assertThat(reading.join()).isZero();
    }

    @Test
    void whereverAGrowingShardGivesWayAllItsKeysAreFound() {
        AtomicReference<Shard> growing = new AtomicReference<>();
        List<Boolean> allFound = new ArrayList<>();
        long[] seen = new long[Slots.HI + 1];
        growing.set(newShard(() -> allFound.add(
                LongStream.rangeClosed(1, growing.get().size()).allMatch(key -> isWhole(growing.get(), key, seen)))));
        LongStream.rangeClosed(1, 3_000).forEach(key -> put(growing.get(), key, 0));
        assertThat(allFound).hasSizeGreaterThan(20).containsOnly(true);
    }

    private static Shard newShard(Pace pace) {
        TableMemory inHeap = new TableMemory(0, ByteBuffer::allocateDirect);
        return new Shard(new Pages(Slots.stride(true), inHeap, pace), pace, true, 0, 1_000);
    }

    private static Shard crowded(int round) {
        Shard shard = newShard(Pace.UNBROKEN);
        for (long key = 1; key <= KEYS; key++) {
            put(shard, passing(key, round), 0);
            put(shard, key, 0);
        }
        return shard;
    }

    private static long passing(long key, int round) {
        return key + KEYS * (1L + round);
    }

    private static int wrongAnswers(AtomicReference<Shard> current) {
        long[] seen = new long[Slots.HI + 1];
        int wrong = 0;
        for (int i = 0; i < 3_000_000; i++) {
            wrong += isWhole(current.get(), 1 + i % KEYS, seen) ? 0 : 1;
        }
        return wrong;
    }

    private static boolean isWhole(Shard shard, long key, long[] seen) {
        return shard.find(hash(key), key, ~key, seen)
                && seen[Slots.ENDPOINT] >>> 32 == key
                && seen[Slots.VERSION] == seen[Slots.ENDPOINT]
                && seen[Slots.META] == seen[Slots.ENDPOINT];
    }

    private static void put(Shard shard, long key, int round) {
        int slot = slot(shard, key);
        long value = key << 32 | round;
        shard.set(shard.empty(slot) ? shard.add(slot, hash(key), key, ~key, 0) : slot, value, value, value);
    }

    private static int slot(Shard shard, long key) {
        return shard.slot(hash(key), key, ~key);
    }

    private static long hash(long key) {
        return Shard.hash(key, ~key, true);
    }
}
