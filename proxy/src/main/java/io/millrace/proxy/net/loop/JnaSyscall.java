package io.millrace.proxy.net.loop;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import java.io.File;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.logging.Level;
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

    /** JNA's own, which would print a stack trace where it may unpack nothing. It is kept here, since Java forgets levels of loggers that nobody holds. */
    private static final java.util.logging.Logger JNA_LOG = java.util.logging.Logger.getLogger("com.sun.jna");

    private JnaSyscall() {}

    /** The call, which takes its number and four arguments, all {@code long}; null where JNA cannot be loaded. */
    static MethodHandle findOrNull() {
        Level before = JNA_LOG.getLevel();
        JNA_LOG.setLevel(Level.OFF);
        try {
            preferUnpackedLibrary();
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
        } finally {
            JNA_LOG.setLevel(before);
        }
    }

    private static void preferUnpackedLibrary() {
        for (String entry : System.getProperty("java.library.path", "").split(File.pathSeparator, -1)) {
            File directory = new File(entry, "jna-" + Platform.RESOURCE_PREFIX);
            if (!entry.isEmpty() && directory.isDirectory()) {
                System.getProperties().putIfAbsent("jna.boot.library.path", directory.getPath());
                // Otherwise JNA still creates its temp directory.
                System.getProperties().putIfAbsent("jna.nounpack", "true");
                return;
            }
        }
    }

    private static native long syscall(long number, long first, long second, long third, long fourth);
}
