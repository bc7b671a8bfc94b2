package io.millrace.bench.compare.forwarding;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import io.millrace.bench.compare.host.CannotCompare;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The system calls that Java lacks. */
@NullMarked
final class Linux {
    private static final NativeLibrary LIBC = NativeLibrary.getInstance("c");

    private Linux() {}

    /** Runs a task on a new thread in a network namespace. Its sockets stay in that namespace. */
    static <T> FutureTask<T> start(Path namespace, Callable<T> task) {
        FutureTask<T> result = new FutureTask<>(() -> {
            int file = require("open", namespace.toString(), 0);
            try {
                require("setns", file, 0);
            } finally {
                require("close", file);
            }
            return task.call();
        });
        new Thread(result, namespace.getFileName().toString()).start();
        return result;
    }

    static void pinThisThread(int core) {
        long[] mask = new long[core / Long.SIZE + 1];
        mask[mask.length - 1] = 1L << (core % Long.SIZE);
        require("sched_setaffinity", 0, (long) mask.length * Long.BYTES, mask);
    }

    /** The time that the scheduler has given a process, or 0 if it has ended. */
    static long cpuNanos(long pid) {
        int[] clock = new int[1];
        long[] time = new long[2];
        boolean alive =
                call("clock_getcpuclockid", (int) pid, clock) == 0 && call("clock_gettime", clock[0], time) == 0;
        return alive ? TimeUnit.SECONDS.toNanos(time[0]) + time[1] : 0;
    }

    private static int call(String function, Object... arguments) {
        return LIBC.getFunction(function).invokeInt(arguments);
    }

    private static int require(String function, Object... arguments) {
        int result = call(function, arguments);
        if (result < 0) {
            throw new CannotCompare(function + " failed with errno " + Native.getLastError());
        }
        return result;
    }
}
