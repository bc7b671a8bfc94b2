package io.millrace.gtm.manager;

import io.millrace.gtm.source.GeoData;
import io.millrace.gtm.source.MmdbFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One GeoIP file with the data that was last read from it. Immutable. */
@NullMarked
public final class GeoFile {

    /** Tells one content of a file from the next without reading it. Symbolic links are followed. */
    private record Stamp(@Nullable Object identity, FileTime modified, long bytes, boolean readable) {
        static @Nullable Stamp of(Path file) {
            try {
                BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
                return new Stamp(found.fileKey(), found.lastModifiedTime(), found.size(), Files.isReadable(file));
            } catch (IOException missing) {
                return null;
            }
        }
    }

    private final Path path;
    private final @Nullable Stamp stamp;
    private final GeoData data;
    private final Instant loadedAt;
    private final @Nullable String problem;

    private GeoFile(Path path, @Nullable Stamp stamp, GeoData data, Instant loadedAt, @Nullable String problem) {
        this.path = path;
        this.stamp = stamp;
        this.data = data;
        this.loadedAt = loadedAt;
        this.problem = problem;
    }

    static GeoFile load(Path path, Instant now) throws IOException {
        Stamp stamp = Stamp.of(path);
        return new GeoFile(path, stamp, MmdbFile.read(path), now, null);
    }

    /** The data of several files. The first file that knows a fact wins. */
    static GeoData merge(List<GeoFile> files) {
        return files.stream().map(file -> file.data).reduce(GeoData.NONE, GeoData::orElse);
    }

    /** Reads the file again if it has changed, else returns this. If it cannot be used, the old data is kept. */
    GeoFile refreshed(Instant now) {
        Stamp current = Stamp.of(path);
        if (Objects.equals(current, stamp)) {
            return this;
        }
        try {
            return load(path, now);
        } catch (IOException e) {
            return new GeoFile(path, current, data, loadedAt, String.valueOf(e.getMessage()));
        }
    }

    /** This content of the file is refused, and the data of {@code old} stays in use. */
    GeoFile refused(GeoFile old, String why) {
        return new GeoFile(path, stamp, old.data, old.loadedAt, why);
    }

    public Path path() {
        return path;
    }

    /** Why the file's present content is not in use; null if it is. */
    public @Nullable String problem() {
        return problem;
    }
}
