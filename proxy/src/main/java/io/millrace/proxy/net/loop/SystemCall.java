package io.millrace.proxy.net.loop;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.millrace.healthcheck.thread.OnDemandThread;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The system calls of Linux that neither Java's own classes nor Netty's have.
 *
 * <p>Threading: any. Limits: x86-64 and AArch64, in a JVM that allows native access. Elsewhere there are no such calls.
 *
 * <p>Why by number, through syscall(2): the C library of Debian 12 has no functions for some.
 */
public enum SystemCall {
    FCNTL(72, 25),
    SOCKET(41, 198),
    SCHED_SETATTR(314, 274),
    SCHED_GETATTR(315, 275);

    private static final String MACHINE = System.getProperty("os.name") + " " + System.getProperty("os.arch");
    private static final boolean X86 = MACHINE.equals("Linux amd64");
    private static final boolean ARM = MACHINE.equals("Linux aarch64");

    private static final AtomicBoolean SOUGHT = new AtomicBoolean();

    /** Completes with null where there is none. */
    private static final CompletableFuture<MethodHandle> SYSCALL = new CompletableFuture<>();

    private final long x86Number;
    private final long armNumber;

    SystemCall(long x86Number, long armNumber) {
        this.x86Number = x86Number;
        this.armNumber = armNumber;
    }

    /**
     * Has calls be prepared, and returns whether they can be made by now. Does not wait.
     *
     * <p>Why: Java needs 0.1 to 0.5 s of processor time to prepare them, so a thread of its own does that, when this is first asked.
     */
    public static boolean tryPrepare() {
        if (!SOUGHT.get() && SOUGHT.compareAndSet(false, true)) {
            OnDemandThread.daemons("millrace-system-calls")
                    .newThread(SystemCall::seek)
                    .start();
        }
        return SYSCALL.getNow(null) != null;
    }

    /** Waits until it is known whether calls can be made, and returns that. Threading: no event loop. */
    public static boolean awaitReady() {
        return tryPrepare() || SYSCALL.join() != null;
    }

    /** Makes the call, once they are prepared; what it does not take is 0. Returns what the kernel does, and -1 for each of its errors. */
    public long make(long first, long second, long third, long fourth) {
        try {
            return (long) SYSCALL.getNow(null).invokeExact(number(), first, second, third, fourth);
        } catch (Throwable e) {
            throw new LinkageError(name(), e);
        }
    }

    private long number() {
        return X86 ? x86Number : armNumber;
    }

    private static void seek() {
        MethodHandle found = null;
        try {
            found = X86 || ARM ? findOrNull() : null;
        } finally {
            SYSCALL.complete(found);
        }
    }

    @SuppressWarnings("restricted")
    private static MethodHandle findOrNull() {
        Linker linker = Linker.nativeLinker();
        try {
            return linker.downcallHandle(
                    linker.defaultLookup().findOrThrow("syscall"),
                    FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
                    Linker.Option.firstVariadicArg(1));
        } catch (IllegalCallerException denied) {
            return null;
        }
    }
}
