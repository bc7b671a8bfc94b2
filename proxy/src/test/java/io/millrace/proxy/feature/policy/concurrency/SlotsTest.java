package io.millrace.proxy.feature.policy.concurrency;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class SlotsTest {
    private final Slots slots = new Slots(new Random(5));

    @Test
    void threadsTogetherGetExactlyTheMaximumAndLeaveNoEntry() throws Exception {
        long[] ids = LongStream.range(0, 60_000)
                .map(i -> slots.id((int) (i % 3), i % 100))
                .toArray();
        Callable<long[]> acquire =
                () -> LongStream.of(ids).filter(id -> slots.tryAcquire(id, 500)).toArray();
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            int taken = 0;
            for (Future<long[]> result : threads.invokeAll(Collections.nCopies(4, acquire))) {
                taken += result.get().length;
                LongStream.of(result.get()).forEach(slots::release);
            }

            assertThat(taken).isEqualTo(300 * 500);
            assertThat(slots.size()).isZero();
        } finally {
            threads.shutdown();
        }
    }
}
