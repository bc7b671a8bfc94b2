package io.millrace.proxy.net.loop;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The C library's {@code syscall}, called by JNA.
 *
 * <p>Threading: any. Limits: without an unpacked library in {@code java.library.path}, JNA copies its own to
 * {@code ~/.cache/JNA/temp} or {@code java.io.tmpdir} to load it, and a machine may forbid either.
 */
final class JnaSyscall {

    private static final Logger LOG = LoggerFactory.getLogger(JnaSyscall.class);

    private JnaSyscall() {}

    /** The call, which takes its number and four arguments, all {@code long}; null where JNA cannot be loaded. */
    static MethodHandle findOrNull() {
        try {
            JnaLoader.load();
            Native.register(JnaSyscall.class, NativeLibrary.getProcess());
            MethodType type =
                    MethodType.methodType(long.class, long.class, long.class, long.class, long.class, long.class);
            return MethodHandles.lookup().findStatic(JnaSyscall.class, "syscall", type);
        } catch (LinkageError e) {
            LOG.info(
                    "pipes keep their size and threads their priority, which costs some speed: JNA cannot be loaded: {}",
                    e.getMessage());
            return null;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("syscall", e);
        }
    }

    private static native long syscall(long number, long first, long second, long third, long fourth);
}
