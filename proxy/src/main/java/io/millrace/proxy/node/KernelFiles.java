package io.millrace.proxy.node;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Reads the small text files of /proc and /sys. A file that is missing or cannot be read is empty. */
@NullMarked
public final class KernelFiles {

    private KernelFiles() {}

    public static String text(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip();
        } catch (IOException unreadable) {
            return "";
        }
    }

    /** The first number after {@code label} on the line that begins with it; -1 if there is none. */
    public static long number(Path file, String label) {
        return text(file)
                .lines()
                .filter(line -> line.startsWith(label))
                .map(line -> line.substring(label.length()).strip().split("\\s", 2)[0])
                .filter(word -> word.matches("[0-9]{1,18}"))
                .mapToLong(Long::parseLong)
                .findFirst()
                .orElse(-1);
    }

    /** The user of a process, given as a number or as {@code self}. */
    public static long uid(String process) {
        return number(Path.of("/proc", process, "status"), "Uid:");
    }
}
