package io.millrace.proxy.net.loop;

import io.millrace.healthcheck.thread.ThreadScope;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Array;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The system calls of Linux that neither Java's own classes nor Netty's have.
 *
 * <p>Threading: any. Limits: x86-64 and AArch64. {@link JnaSyscall} makes them where Java has no {@code java.lang.foreign}, or no leave for it
 * ({@code --enable-native-access}); where that cannot be loaded either, there are none, so nothing but speed and pings over a link may depend on them.
 *
 * <p>Why: by number, through syscall(2), since the C library of Debian 12 has no functions for some. The package is asked for by name, since Java 17
 * lacks it; a native library of our own would have to be built for each processor.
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
        // JNA keeps a thread and a file descriptor for the life of the JVM.
        return !ThreadScope.current().embedded() && prepare();
    }

    private static boolean prepare() {
        if (!SOUGHT.get() && SOUGHT.compareAndSet(false, true)) {
            Thread seeker = new Thread(SystemCall::seek, "millrace-system-calls");
            seeker.setDaemon(true);
            seeker.start();
        }
        return SYSCALL.getNow(null) != null;
    }

    /** Waits until it is known whether calls can be made, and returns that. Threading: no event loop. */
    public static boolean awaitReady() {
        return prepare() || SYSCALL.join() != null;
    }

    /** Makes the call, once they are prepared; what it does not take is 0. Returns what the kernel does, and -1 for each of its errors. */
    public long make(long first, long second, long third, long fourth) {
        try {
            return (long) SYSCALL.getNow(null).invokeExact(number(), first, second, third, fourth);
        } catch (Throwable e) {
            throw new LinkageError(name(), e);
        }
    }

    long number() {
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

    private static MethodHandle findOrNull() {
        try {
            boolean allowed =
                    (boolean) Module.class.getMethod("isNativeAccessEnabled").invoke(SystemCall.class.getModule());
            return allowed ? find() : JnaSyscall.findOrNull();
        } catch (ReflectiveOperationException olderJava) {
            return JnaSyscall.findOrNull();
        }
    }

    private static MethodHandle find() throws ReflectiveOperationException {
        Class<?> linkers = foreign("Linker");
        Class<?> functions = foreign("FunctionDescriptor");
        Object linker = linkers.getMethod("nativeLinker").invoke(null);
        Object libraries = linkers.getMethod("defaultLookup").invoke(linker);
        Optional<?> address = (Optional<?>)
                foreign("SymbolLookup").getMethod("find", String.class).invoke(libraries, "syscall");
        Object number = foreign("ValueLayout").getField("JAVA_LONG").get(null);
        Object numbers = arrayOf(foreign("MemoryLayout"), number, number, number, number, number);
        Object function = functions
                .getMethod("of", foreign("MemoryLayout"), numbers.getClass())
                .invoke(null, number, numbers);
        Class<?> option = foreign("Linker$Option");
        Object options =
                arrayOf(option, option.getMethod("firstVariadicArg", int.class).invoke(null, 1));
        return (MethodHandle)
                linkers.getMethod("downcallHandle", foreign("MemorySegment"), functions, options.getClass())
                        .invoke(linker, address.orElseThrow(), function, options);
    }

    private static Class<?> foreign(String name) throws ClassNotFoundException {
        return Class.forName("java.lang.foreign." + name);
    }

    private static Object arrayOf(Class<?> type, Object... elements) {
        Object array = Array.newInstance(type, elements.length);
        System.arraycopy(elements, 0, array, 0, elements.length);
        return array;
    }
}
