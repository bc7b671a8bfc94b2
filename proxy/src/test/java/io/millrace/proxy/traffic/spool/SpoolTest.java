package io.millrace.proxy.traffic.spool;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A spool on a real worker, whose disk tasks run when the test says so. */
@ExtendWith(CleanState.class)
@ExpectedLog("buffering: ")
final class SpoolTest implements Spool.Listener {
    private static final int MIB = 1 << 20;

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicLong nowNanos = new AtomicLong();
    private final SpoolDisk disk = new SpoolDisk(tasks::add, nowNanos::get, 2);
    private final byte[] body = new byte[8 * MIB];

    @TempDir
    private Path directory;

    @AutoClose
    private TestNode node;

    private Worker worker;
    private Spool spool;
    private boolean unreadable;

    @BeforeEach
    void open() throws Exception {
        new Random(1).nextBytes(body);
        node = TestNode.startWithBudget("16MiB", Setup.http("127.0.0.1:1"));
        worker = node.node().context().workers().all().get(0);
        disk.configure(directory, 4 * MIB);
        onWorker(() -> spool = new Spool(worker, disk, Long.MAX_VALUE, this));
    }

    @AfterEach
    void close() {
        onWorker(spool::close);
        runDiskTasks();
        assertThat(disk.files()).isZero();
        assertThat(disk.usedBytes()).isZero();
    }

    @Override
    public void onSpoolChanged() {}

    @Override
    public void onSpoolUnreadable() {
        unreadable = true;
    }

    private void onWorker(Runnable task) {
        CompletableFuture.runAsync(task, worker::execute).join();
    }

    private void runDiskTask() {
        if (!tasks.isEmpty()) {
            tasks.remove().run();
            onWorker(() -> {});
        }
    }

    private void runDiskTasks() {
        while (!tasks.isEmpty()) {
            runDiskTask();
        }
    }

    private void append(int atMost) {
        onWorker(() -> {
            int bytes = (int) Math.min(atMost, body.length - spool.length());
            if (!spool.full()) {
                spool.append(Unpooled.wrappedBuffer(body, (int) spool.length(), bytes), bytes);
            }
        });
    }

    private void takeAndCompare(int atMost) {
        onWorker(() -> {
            int from = (int) spool.position();
            ByteBuf piece = spool.isEmpty() ? null : spool.take(atMost);
            if (piece != null) {
                assertThat(piece).isEqualTo(Unpooled.wrappedBuffer(body, from, piece.readableBytes()));
                piece.release();
            }
        });
    }

    private void fill() {
        while (!spool.full() && spool.length() < body.length) {
            append(100_000);
            runDiskTasks();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void anyOrderOfWriterReaderAndDiskKeepsTheBytesAndTheLimits(int seed) {
        Random random = new Random(seed);
        disk.configure(seed == 1 ? directory.resolve("missing") : directory, (long) seed * MIB / 2);
        for (int step = 0; spool.position() < body.length; step++) {
            assertThat(step).isLessThan(20_000);
            switch (random.nextInt(3)) {
                case 0 -> append(1 + random.nextInt(200_000));
                case 1 -> takeAndCompare(1 + random.nextInt(step / 150 % 2 == 0 ? 2000 : 300_000));
                default -> runDiskTask();
            }
            onWorker(() -> {
                assertThat(spool.heldBytes()).isLessThan(3 * MIB);
                assertThat(disk.usedBytes()).isLessThanOrEqualTo(disk.quotaBytes());
            });
        }
    }

    @Test
    void aRewindDuringAReadStartsFromTheFirstByte() {
        disk.configure(directory, 9 * MIB);
        fill();
        onWorker(spool::keepAll);
        while (spool.position() < MIB || tasks.isEmpty()) {
            runDiskTasks();
            takeAndCompare(50_000);
        }
        onWorker(spool::rewind);
        while (!spool.isEmpty()) {
            takeAndCompare(MIB);
            runDiskTasks();
        }
    }

    @Test
    void withoutQuotaTheWriterGoesOnLongBeforeTheFileHasDrained() {
        fill();
        assertThat(spool.overflow()).isEqualTo("disk");
        while (spool.full()) {
            takeAndCompare(10_000);
            runDiskTasks();
        }
        assertThat(spool.position()).isLessThan(MIB);
        assertThat(disk.problem()).contains("quota");
        nowNanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
        assertThat(disk.problem()).isNull();
    }

    @Test
    void aStalledDiskIsAProblemAndGetsNoMoreWorkUntilItReturns() {
        append(3 * MIB);
        nowNanos.addAndGet(TimeUnit.SECONDS.toNanos(6));
        assertThat(disk.problem()).contains("does not respond");
        assertThat(disk.tryReserve(1, 1)).isFalse();
        while (!spool.isEmpty()) {
            takeAndCompare(MIB);
        }
        runDiskTasks();
        assertThat(disk.problem()).isNull();
    }

    @Test
    void aFailedReadIsReported() {
        fill();
        takeAndCompare(1);
        // An interrupt closes the channel.
        Thread.currentThread().interrupt();
        tasks.remove().run();
        assertThat(Thread.interrupted()).isTrue();
        onWorker(() -> assertThat(unreadable).isTrue());
    }

    @Test
    void filesAreLimited() {
        assertThat(disk.tryReserve(2, 0)).isTrue();
        append(3 * MIB);
        assertThat(spool.overflow()).isEqualTo("disk");
        assertThat(disk.problem()).contains("all 2 files");
        disk.release(2, 0);
    }
}
