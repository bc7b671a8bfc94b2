package io.millrace.proxy.cli;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Spells commands for the user to paste into another shell, whatever its directory and {@code PATH} are. */
@NullMarked
final class LauncherPath {

    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_./:@+-]+");

    /** From the jar to the home directory: {@code lib/JAR} when installed, {@code proxy/target/JAR} in a checkout. */
    private static final int MAX_LEVELS = 3;

    private LauncherPath() {}

    /** The {@code bin/millrace} that belongs to the running jar, or just {@code millrace} if there is none. */
    static String command() {
        Path launcher = find();
        return launcher == null ? "millrace" : quoted(launcher);
    }

    /** The {@code bin/millrace} that belongs to the running jar; null if there is none. */
    static @Nullable Path find() {
        Path directory = Path.of(System.getProperty("java.class.path", "")).toAbsolutePath();
        for (int level = 0; level < MAX_LEVELS; level++) {
            directory = directory.getParent();
            if (directory == null) {
                break;
            }
            Path launcher = directory.resolve("bin/millrace");
            if (Files.isExecutable(launcher)) {
                return launcher;
            }
        }
        return null;
    }

    /** The path as one word of a POSIX shell. */
    static String quoted(Path path) {
        String text = path.toString();
        return PLAIN.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
