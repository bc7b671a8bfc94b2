package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.testing.Background;
import io.netty.channel.EventLoop;
import io.netty.channel.uring.IoUring;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Loops of io_uring that end while a timer is set. Where the kernel writes into freed memory, the C library aborts the process of this test. */
@Tag("soak")
@Timeout(120)
final class EndingRingsIT {
    private static final int THREADS = 6;
    private static final int LOOPS_EACH = 300;

    @Test
    void leaveTheHeapWhole() throws Exception {
        assumeTrue(IoUring.isAvailable(), "io_uring");
        try (Background background = new Background()) {
            List<Future<Integer>> threads = Stream.generate(() -> background.start(EndingRingsIT::startAndEndLoops))
                    .limit(THREADS)
                    .toList();
            for (Future<Integer> ended : threads) {
                assertThat(ended.get()).isEqualTo(LOOPS_EACH);
            }
        }
    }

    private static int startAndEndLoops() {
        int ended = 0;
        for (int i = 0; i < LOOPS_EACH; i++) {
            EventLoop loop;
            try (SideLoop side = new SideLoop("ending", Transport.IO_URING)) {
                loop = side.loop();
                loop.scheduleAtFixedRate(() -> {}, 1 + i % 3, 2, TimeUnit.MILLISECONDS);
                for (int wakeUps = 0; wakeUps <= i % 5; wakeUps++) {
                    loop.submit(() -> {}).syncUninterruptibly();
                    // Waits for nothing: it spreads the ends over all that a loop may be at.
                    LockSupport.parkNanos(1_000L * i);
                }
            }
            ended += loop.isTerminated() ? 1 : 0;
        }
        return ended;
    }
}
