package io.millrace.proxy.net.socket;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.testing.Await;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The check that an event loop sleeps in the kernel.
 *
 * <p>Why: a thread that spins is runnable in every sample, however little CPU time a busy machine gives it.
 */
public final class IdleLoop {
    private static final Path THREAD_STAT = Path.of("/proc/thread-self/stat");
    private static final int SAMPLES = 100;
    private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private IdleLoop() {}

    public static void await(EventLoop loop) {
        assumeTrue(Files.exists(THREAD_STAT), "the states of threads are read from /proc");
        Path stat = loop.submit(() -> THREAD_STAT.toRealPath())
                .syncUninterruptibly()
                .getNow();
        Await.until("the event loop sleeps", () -> mostlySleeps(stat));
    }

    private static boolean mostlySleeps(Path stat) {
        int sleeping = 0;
        for (int i = 0; i < SAMPLES; i++) {
            LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS);
            sleeping += state(stat) == 'S' ? 1 : 0;
        }
        return sleeping > SAMPLES * 3 / 4;
    }

    /** Spec: proc_pid_stat(5). The state follows the name. */
    private static char state(Path stat) {
        try {
            String line = Files.readString(stat);
            return line.charAt(line.lastIndexOf(')') + 2);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
