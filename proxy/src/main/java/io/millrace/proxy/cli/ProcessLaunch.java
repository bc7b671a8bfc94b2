package io.millrace.proxy.cli;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * How the JVM starts the programs of checks and alarms.
 *
 * <p>Why: by default it runs {@code jspawnhelper} from its installation. An update of Java replaces that file, and the
 * new one refuses to work for the running JVM. VFORK needs no helper. Neither does FORK, but it copies the page tables
 * for every program, which takes tens of milliseconds in which a worker may have to wait.
 */
@NullMarked
final class ProcessLaunch {

    private static final String MECHANISM = "jdk.lang.Process.launchMechanism";

    /** VFORK is deprecated, and its removal is planned for Java 27. */
    private static final int LAST_WITH_VFORK = 26;

    private ProcessLaunch() {}

    /** Must run before the first program starts. A mechanism that the user has chosen stays. */
    static void avoidSpawnHelper() {
        if (System.getProperty(MECHANISM) == null
                && "Linux".equals(System.getProperty("os.name"))
                && Runtime.version().feature() <= LAST_WITH_VFORK) {
            System.setProperty(MECHANISM, "VFORK");
            applyQuietly();
        }
    }

    /** Java prints its deprecation notice when it reads the property, which would put plain text into a JSON log. */
    private static void applyQuietly() {
        PrintStream err = System.err;
        System.setErr(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
        try {
            Class.forName("java.lang.ProcessImpl");
        } catch (ClassNotFoundException otherJvm) {
            // The property still applies, with the notice.
        } finally {
            System.setErr(err);
        }
    }
}
