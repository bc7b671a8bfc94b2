package io.millrace.proxy.net.socket;

import com.sun.management.UnixOperatingSystemMXBean;
import io.millrace.proxy.config.Config;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the limit of file descriptors leaves room for.
 *
 * <p>A relayed connection takes two descriptors, one for each side. Of those that are free at the start a twentieth, and at
 * least 64, is left for the event loops, the listening sockets, the answers to connections above the limit and files that are
 * opened later, of the rest a tenth for idle upstream connections and a twentieth for probes under way.
 */
public final class Descriptors {

    private static final int UNKNOWN_LIMIT = 1024;
    private static final int SMALLEST_RESERVE = 64;

    private static final Path KERNEL_LIMITS = Path.of("/proc/self/limits");
    private static final Path OPEN_ONES = Path.of("/proc/self/fd");
    private static final Pattern OPEN_FILES = Pattern.compile("^Max open files +(\\d{1,18}) ");

    private Descriptors() {}

    /** The limit of this process. Why: the JVM's own answer, which costs the start some ms, only where the kernel gives none. */
    public static int limit() {
        try (Stream<String> limits = Files.lines(KERNEL_LIMITS)) {
            return limits.mapToInt(Descriptors::softLimit)
                    .filter(limit -> limit > 0)
                    .findFirst()
                    .orElseGet(Descriptors::limitOfJvm);
        } catch (IOException | UncheckedIOException ignored) {
            // Another kernel, or no /proc.
            return limitOfJvm();
        }
    }

    /** The first number of a line such as {@code Max open files  1024  4096  files}; 0 for another line, or no limit. */
    static int softLimit(String line) {
        Matcher limit = OPEN_FILES.matcher(line);
        return limit.find() ? (int) Math.min(Integer.MAX_VALUE, Long.parseLong(limit.group(1))) : 0;
    }

    private static int limitOfJvm() {
        OperatingSystemMXBean system = ManagementFactory.getOperatingSystemMXBean();
        return system instanceof UnixOperatingSystemMXBean unix
                ? (int) Math.min(Integer.MAX_VALUE, unix.getMaxFileDescriptorCount())
                : UNKNOWN_LIMIT;
    }

    /**
     * How many of {@code limit} are free now. Why: a JVM whose class path has many files keeps each of them open, so that what
     * it needs for itself cannot be guessed.
     */
    public static int free(int limit) {
        try {
            return (int) Math.max(0, limit - open());
        } catch (IOException | UncheckedIOException ignored) {
            return limit;
        }
    }

    /** Why the size: from Linux 6.2 on it is their number, in microseconds; to read the list takes milliseconds where thousands are open. */
    private static long open() throws IOException {
        long counted = Files.size(OPEN_ONES);
        if (counted > 0) {
            return counted;
        }
        try (Stream<Path> each = Files.list(OPEN_ONES)) {
            return each.count();
        }
    }

    /** How many downstream connections fit: what is configured, or what those allow that were free at the start. */
    public static int connections(Config config, int free) {
        int configured = config.limits().connections();
        return configured == 0 ? fittingConnections(free) : configured;
    }

    public static int fittingConnections(int free) {
        return Math.max(1, (usable(free) - idleUpstreams(free) - probes(free)) / 2);
    }

    /** How many idle upstream connections fit. */
    public static int idleUpstreams(int free) {
        return usable(free) / 10;
    }

    /** How many probes may be under way at a time. */
    public static int probes(int free) {
        return Math.max(1, usable(free) / 20);
    }

    private static int usable(int free) {
        return Math.max(2, free - Math.max(SMALLEST_RESERVE, free / 20));
    }
}
