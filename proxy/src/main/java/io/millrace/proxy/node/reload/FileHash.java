package io.millrace.proxy.node.reload;

import io.millrace.proxy.config.ConfigText;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.WallClock;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The hash of the configuration file as it is now. It is read again only when it has changed. Threading: any. */
@NullMarked
final class FileHash {
    /** A file that is younger may be written again without a new time stamp. */
    private static final long SETTLED_MILLIS = 2_000;

    private final Path file;
    private @Nullable FileStamp stamp;
    private @Nullable String sha256;

    FileHash(Path file) {
        this.file = file;
    }

    /** A pipe or device cannot be read twice, so it never differs. */
    synchronized boolean differsFrom(String active) {
        FileStamp now = FileStamp.of(file);
        if (now.bytes() >= 0 && !Files.isRegularFile(file)) {
            return false;
        }
        if (!now.equals(stamp)) {
            sha256 = ConfigText.sha256OrNull(file);
            boolean settled = now.bytes() < 0
                    || WallClock.source().millis() - now.modified().toMillis() > SETTLED_MILLIS;
            stamp = settled ? now : null;
        }
        return !active.equals(sha256);
    }
}
