package io.millrace.gtm.server;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.NullMarked;

/**
 * The socket functions of {@link BatchedUdpSocket}. Each returns its result, or {@code -errno}.
 *
 * <p>Limits: x86-64 and AArch64, which pass every integer and pointer in a register. So one signature serves all
 * functions, Java generates code for only one, and no call allocates.
 */
@NullMarked
@SuppressWarnings("restricted")
enum Libc {
    SOCKET("socket"),
    SETSOCKOPT("setsockopt"),
    BIND("bind"),
    RECVMMSG("recvmmsg"),
    SENDMMSG("sendmmsg"),
    FCNTL("fcntl"),
    SHUTDOWN("shutdown"),
    CLOSE("close");

    private static final MethodHandle CALL = Linker.nativeLinker()
            .downcallHandle(
                    FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
                    Linker.Option.captureCallState("errno"));

    /** On Linux, {@code errno} is the only member. */
    private static final ThreadLocal<MemorySegment> ERRNO =
            ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(Linker.Option.captureStateLayout()));

    @SuppressWarnings("ImmutableEnumChecker") // An address with no bytes.
    private final MemorySegment function;

    Libc(String name) {
        function = find(name);
    }

    private static MemorySegment find(String name) {
        return Linker.nativeLinker().defaultLookup().findOrThrow(name);
    }

    /** Pass 0 for the arguments that the function does not take. */
    int call(long first, long second, long third, long fourth, long fifth) {
        MemorySegment errno = ERRNO.get();
        try {
            int result = (int) CALL.invokeExact(function, errno, first, second, third, fourth, fifth);
            return result >= 0 ? result : -errno.get(JAVA_INT, 0);
        } catch (Throwable e) {
            throw new LinkageError(name(), e);
        }
    }

    /** Returns the result of a call, or throws its error. */
    static int check(int result) throws IOException {
        if (result < 0) {
            throw new IOException(strerror(-result));
        }
        return result;
    }

    private static String strerror(int errno) {
        MethodHandle strerror = Linker.nativeLinker()
                .downcallHandle(find("strerror"), FunctionDescriptor.of(ValueLayout.ADDRESS, JAVA_INT));
        try {
            return ((MemorySegment) strerror.invokeExact(errno))
                    .reinterpret(Long.MAX_VALUE)
                    .getString(0);
        } catch (Throwable e) {
            throw new LinkageError("strerror", e);
        }
    }
}
