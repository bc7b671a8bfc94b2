package io.millrace.proxy.node.reload;

import io.millrace.proxy.config.ConfigText;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.WallClock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compares the files with the active configuration. They are read again only after a change. Threading: any. */
@NullMarked
final class FileHash {
    /** A file that is younger may be written again without a new time stamp. */
    private static final long SETTLED_MILLIS = 2_000;

    private final Path file;
    private Map<Path, FileStamp> stamps = Map.of();
    private @Nullable String comparedWith;
    private boolean differs;

    FileHash(Path file) {
        this.file = file;
    }

    /** A pipe or device cannot be read twice, so it never differs. */
    synchronized boolean differsFrom(ConfigText active) {
        FileStamp now = FileStamp.of(file);
        if (now.bytes() >= 0 && !Files.isRegularFile(file)) {
            return false;
        }
        List<Path> included = active.includedOnDiskOrNull();
        if (included == null) {
            return true;
        }
        Map<Path, FileStamp> current = new HashMap<>(Map.of(file, now));
        included.forEach(path -> current.put(path, FileStamp.of(path)));
        active.accessFiles().forEach(list -> current.put(list.path(), FileStamp.of(list.path())));
        if (!current.equals(stamps) || !active.sha256().equals(comparedWith)) {
            differs = !active.isOnDisk(file);
            comparedWith = active.sha256();
            stamps = current.values().stream().allMatch(FileHash::isSettled) ? current : Map.of();
        }
        return differs;
    }

    private static boolean isSettled(FileStamp stamp) {
        return stamp.bytes() < 0
                || WallClock.source().millis() - stamp.modified().toMillis() > SETTLED_MILLIS;
    }
}
