package io.millrace.bench.compare.forwarding;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.millrace.bench.compare.host.CannotCompare;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The system calls that Java lacks. Limits: x86-64 and AArch64, which pass every argument in a register. */
@NullMarked
@SuppressWarnings("restricted")
final class Linux {

    private static final MethodHandle CALL =
            Linker.nativeLinker().downcallHandle(FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG));

    private Linux() {}

    /** Runs a task on a new thread in a network namespace. Its sockets stay in that namespace. */
    static <T> FutureTask<T> start(Path namespace, Callable<T> task) {
        FutureTask<T> result = new FutureTask<>(() -> {
            try (Arena arena = Arena.ofConfined()) {
                int file =
                        require("open", arena.allocateFrom(namespace.toString()).address(), 0, 0);
                try {
                    require("setns", file, 0, 0);
                } finally {
                    require("close", file, 0, 0);
                }
            }
            return task.call();
        });
        new Thread(result, namespace.getFileName().toString()).start();
        return result;
    }

    static void pinThisThread(int core) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment mask = arena.allocate(JAVA_LONG, core / Long.SIZE + 1);
            mask.setAtIndex(JAVA_LONG, core / Long.SIZE, 1L << (core % Long.SIZE));
            require("sched_setaffinity", 0, mask.byteSize(), mask.address());
        }
    }

    /** The time that the scheduler has given a process, or 0 if it has ended. */
    static long cpuNanos(long pid) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment clock = arena.allocate(JAVA_INT);
            MemorySegment time = arena.allocate(JAVA_LONG, 2);
            boolean alive = call("clock_getcpuclockid", pid, clock.address(), 0) == 0
                    && call("clock_gettime", clock.get(JAVA_INT, 0), time.address(), 0) == 0;
            return alive ? TimeUnit.SECONDS.toNanos(time.getAtIndex(JAVA_LONG, 0)) + time.getAtIndex(JAVA_LONG, 1) : 0;
        }
    }

    private static int call(String function, long first, long second, long third) {
        try {
            return (int)
                    CALL.invokeExact(Linker.nativeLinker().defaultLookup().findOrThrow(function), first, second, third);
        } catch (Throwable e) {
            throw new LinkageError(function, e);
        }
    }

    private static int require(String function, long first, long second, long third) {
        int result = call(function, first, second, third);
        if (result < 0) {
            throw new CannotCompare(function + " failed (expected: root, and a core that this process may use)");
        }
        return result;
    }
}
