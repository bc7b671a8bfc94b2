package io.millrace.proxy.traffic.accesslog;

import java.io.FileDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Standard output or standard error, and the paths that name them.
 *
 * <p>Such a path is never opened. That fails if the stream is a socket (systemd) or another user's pipe (containers), and a file would
 * get a second write position.
 */
@NullMarked
enum StandardStream {
    OUT,
    ERR;

    /** The limit of Linux. */
    private static final int MAX_LINKS = 40;

    FileDescriptor descriptor() {
        return this == OUT ? FileDescriptor.out : FileDescriptor.err;
    }

    /** Returns the stream that {@code path} names directly or through symbolic links, or null. */
    static @Nullable StandardStream namedBy(Path path) {
        try {
            Path descriptors = Path.of(Files.exists(Path.of("/proc/self/fd")) ? "/proc/self/fd" : "/dev/fd")
                    .toRealPath();
            Path current = path.toAbsolutePath();
            for (int links = 0; links < MAX_LINKS && current.getParent() != null; links++) {
                Path directory = current.getParent().toRealPath();
                if (directory.equals(descriptors) && (current.endsWith("1") || current.endsWith("2"))) {
                    return current.endsWith("1") ? OUT : ERR;
                }
                if (!Files.isSymbolicLink(current)) {
                    break;
                }
                current = directory.resolve(Files.readSymbolicLink(current));
            }
            return null;
        } catch (IOException unreachable) {
            // Opening the path reports the reason.
            return null;
        }
    }
}
