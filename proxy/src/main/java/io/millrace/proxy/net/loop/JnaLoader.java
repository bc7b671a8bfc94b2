package io.millrace.proxy.net.loop;

import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import java.io.File;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.NullMarked;

/** The loader of JNA's own native library. Threading: it blocks, so no event loop. */
@NullMarked
public final class JnaLoader {

    private JnaLoader() {}

    /** Must precede any other use of JNA. Errors: {@link LinkageError}. */
    public static synchronized void load() {
        // JNA would print a stack trace where it cannot unpack its library.
        Logger log = Logger.getLogger("com.sun.jna");
        Level before = log.getLevel();
        log.setLevel(Level.OFF);
        try {
            preferUnpackedLibrary();
            var unused = NativeLibrary.getProcess();
        } finally {
            log.setLevel(before);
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
}
