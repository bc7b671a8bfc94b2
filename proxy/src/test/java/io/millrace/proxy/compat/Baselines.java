package io.millrace.proxy.compat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The files that record the releases, in one directory for each. The README beside them explains how they are made. */
public final class Baselines {
    /** The system property that names the release to record, by the first eight digits of its commit id. */
    private static final String RECORD = "millrace.compat.record";

    /** Whether this run records a release. */
    public static final boolean RECORDING = System.getProperty(RECORD) != null;

    static final Path DIRECTORY = Path.of("src/test/resources/io/millrace/proxy/compat");

    /** The releases that lack some baselines, oldest first. */
    private static final List<String> EARLY_RELEASES = List.of("f26268db", "086bcbee", "0c889612");

    /** The baselines that began with the release after this one. Any other missing baseline is an error. */
    private static final Map<String, Set<String>> ADDED_AFTER = Map.of(
            "f26268db",
            Set.of("stored"),
            "086bcbee",
            Set.of("acme"),
            "0c889612",
            Set.of("acme-order", "cache", "cookie-secret", "stored/services.txt"));

    private Baselines() {}

    /** The file or directory {@code name} of the latest release, whose interfaces this build keeps. */
    public static Path ofLatestRelease(String name) throws IOException {
        return DIRECTORY
                .resolve(Files.readString(Path.of("../.ci/last-release")).strip())
                .resolve(name);
    }

    /** The stored data {@code name} of every release. */
    public static List<Path> ofEveryRelease(String name) throws IOException {
        try (Stream<Path> entries = Files.list(DIRECTORY)) {
            return entries.filter(Files::isDirectory)
                    .filter(release -> has(release.getFileName().toString(), name))
                    .map(release -> release.resolve(name))
                    .sorted()
                    .toList();
        }
    }

    private static boolean has(String release, String name) {
        return EARLY_RELEASES.stream()
                .dropWhile(earlier -> !earlier.equals(release))
                .noneMatch(each -> ADDED_AFTER.get(each).contains(name));
    }

    /** The file or directory {@code name} of the release that this run records. */
    public static Path recorded(String name) {
        String release = System.getProperty(RECORD, "");
        if (!release.matches("[0-9a-f]{8}")) {
            throw new IllegalArgumentException(RECORD + ": " + release + " (expected: 8 digits of a commit id)");
        }
        return DIRECTORY.resolve(release).resolve(name);
    }

    /** Writes a file of the release that this run records. */
    public static void record(String name, String text) throws IOException {
        Path file = recorded(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    /** Copies a directory with its content. It replaces no file. */
    public static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
