package io.millrace.proxy.feature.policy.files;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots of all workers. Lookups that find the same content share one, so a file that stays hot is copied once.
 *
 * <p>Threading: file threads. Limits: a snapshot lives only while a lookup's result holds it.
 */
@NullMarked
final class FileSnapshots {

    private static final Path SHARED_MEMORY = Path.of("/dev/shm");

    /** sendfile finds the pages of these in batches, and those of tmpfs one by one. */
    private static final Set<String> FASTER_FILE_SYSTEMS = Set.of("ext4", "xfs");

    private final Map<Path, FileSnapshot> latest = new HashMap<>();
    private final Map<FileSnapshot, Integer> references = new HashMap<>();

    /** Returns null if there is no room for a copy. Ownership: the caller must {@link #release} the result. */
    @Nullable
    FileSnapshot acquire(Path source, ByteBuf content) {
        FileSnapshot known = retainLatest(source);
        if (known != null) {
            if (known.matches(content)) {
                return known;
            }
            release(known);
        }
        FileSnapshot created = create(source, content);
        if (created != null) {
            synchronized (this) {
                latest.put(source, created);
                references.put(created, 1);
            }
        }
        return created;
    }

    private synchronized @Nullable FileSnapshot retainLatest(Path source) {
        FileSnapshot known = latest.get(source);
        if (known != null) {
            references.merge(known, 1, Integer::sum);
        }
        return known;
    }

    void release(FileSnapshot snapshot) {
        synchronized (this) {
            if (references.merge(snapshot, -1, Integer::sum) > 0) {
                return;
            }
            references.remove(snapshot);
            latest.remove(snapshot.source(), snapshot);
        }
        snapshot.close();
    }

    private static @Nullable FileSnapshot create(Path source, ByteBuf content) {
        Path temp = Path.of(System.getProperty("java.io.tmpdir"));
        FileSnapshot snapshot = suits(temp, source) ? FileSnapshot.of(source, content, temp) : null;
        return snapshot != null ? snapshot : FileSnapshot.of(source, content, SHARED_MEMORY);
    }

    /** Only the file's own device, so that a file from an encrypted volume never reaches another disk. */
    private static boolean suits(Path directory, Path source) {
        try {
            Object device = Files.getAttribute(directory, "unix:dev");
            return device.equals(Files.getAttribute(source, "unix:dev"))
                    && FASTER_FILE_SYSTEMS.contains(OpenFile.fileSystemType(source));
        } catch (IOException missing) {
            return false;
        }
    }
}
