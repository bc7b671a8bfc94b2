package io.millrace.proxy.cli.warmup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The temporary directory of a warm-up. A killed process leaves its own behind, so a later warm-up deletes it. */
@NullMarked
final class SampleDirectory {

    private static final String PREFIX = "millrace-warm-up";

    /** Far longer than any warm-up. */
    private static final Duration ABANDONED_AFTER = Duration.ofMinutes(10);

    private SampleDirectory() {}

    static Path create(Path temp) throws IOException {
        try {
            return createIn(temp);
        } catch (IOException readOnly) {
            // A container has this even with a read-only root file system.
            return createIn(Path.of("/dev/shm"));
        }
    }

    private static Path createIn(Path parent) throws IOException {
        Path own = Files.createTempDirectory(parent, PREFIX);
        try (DirectoryStream<Path> all = Files.newDirectoryStream(parent, PREFIX + "[0-9]*[0-9]")) {
            Instant limit = Files.getLastModifiedTime(own).toInstant().minus(ABANDONED_AFTER);
            for (Path other : all) {
                if (Files.getOwner(other, NOFOLLOW_LINKS).equals(Files.getOwner(own))
                        && Files.getLastModifiedTime(other, NOFOLLOW_LINKS)
                                .toInstant()
                                .isBefore(limit)) {
                    delete(other);
                }
            }
        } catch (IOException | UncheckedIOException ignored) {
            // Another process may be deleting it too. The next warm-up tries again.
        }
        return own;
    }

    static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
