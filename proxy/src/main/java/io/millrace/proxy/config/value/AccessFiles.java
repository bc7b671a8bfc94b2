package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.FileLimits;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * The {@link AccessFile}s of one reading of the configuration. Each is read once, however many routes name it, and is
 * parsed only if its content has changed since the last valid reading.
 */
@NullMarked
public final class AccessFiles {
    /** The type of the keys that name such a file. */
    public static final ValueType<AccessFile> TYPE = new Type();

    /** For all files together. */
    private static final int MAX_KIBIBYTES = FileLimits.listKibibytes(16 << 10);

    /** The heap that parsing takes for each byte of a list of IPv4 addresses. */
    private static final int EXPANSION = 12;

    private final Map<Path, AccessFile> earlier;
    private final Map<Path, byte[]> kept;
    private final Map<Path, Loaded> loaded = new HashMap<>();
    private final Set<Path> reported = new HashSet<>();
    private final Set<AccessFile> used = new LinkedHashSet<>();
    private long totalBytes;

    private record Loaded(@Nullable AccessFile file, String problem) {}

    private record LastRead(List<AccessFile> files) {}

    /** A cached route stays valid while its file has the same content. */
    private record Uses(AccessFile file) implements Reading.Step {
        @Override
        public boolean holds(Reading reading) {
            return file.equals(of(reading).load(file.path(), reading).file());
        }

        @Override
        public void apply(Reading reading) {
            of(reading).used.add(file);
        }
    }

    private AccessFiles(List<AccessFile> earlier, Map<Path, byte[]> kept) {
        this.earlier = earlier.stream().collect(Collectors.toMap(AccessFile::path, file -> file));
        this.kept = kept;
    }

    private static AccessFiles of(Reading reading) {
        return reading.state(AccessFiles.class, () -> {
            LastRead last = reading.noteOrNull(LastRead.class);
            return new AccessFiles(last == null ? List.of() : last.files(), Map.of());
        });
    }

    /** Has a reading that has not begun take these contents in place of those on disk. */
    public static void substitute(Reading reading, Map<Path, byte[]> contents) {
        reading.state(AccessFiles.class, () -> new AccessFiles(List.of(), contents));
    }

    /** As {@link #substitute}, for files that are parsed already. */
    public static void reuse(Reading reading, List<AccessFile> files) {
        files.forEach(file -> of(reading).loaded.put(file.path(), new Loaded(file, "")));
    }

    /** The files of a finished reading, in the order of their first use. The next reading compares with them. */
    public static List<AccessFile> finish(Reading reading) {
        List<AccessFile> files = List.copyOf(of(reading).used);
        reading.leaveNote(LastRead.class, new LastRead(files));
        return files;
    }

    /** Whether the file on disk still has this content. */
    public static boolean isOnDisk(AccessFile file) {
        try {
            return Arrays.equals(file.bytes(), SecretFileType.bytes(file.path(), MAX_KIBIBYTES));
        } catch (IllegalArgumentException unreadable) {
            return false;
        }
    }

    private Loaded load(Path path, Reading reading) {
        return loaded.computeIfAbsent(path, _ -> {
            try {
                return new Loaded(parse(path, reading), "");
            } catch (IllegalArgumentException wrong) {
                return new Loaded(null, Refused.printable(path + ": ") + wrong.getMessage());
            }
        });
    }

    private AccessFile parse(Path path, Reading reading) {
        byte[] content = kept.get(path);
        byte[] bytes = content != null ? content : SecretFileType.bytes(path, MAX_KIBIBYTES);
        totalBytes += bytes.length;
        if (totalBytes > MAX_KIBIBYTES * 1024L) {
            throw new IllegalArgumentException(
                    "too large (expected: at most " + MAX_KIBIBYTES + " KiB in all allow and deny files together)");
        }
        AccessFile before = earlier.get(path);
        if (before != null && Arrays.equals(before.bytes(), bytes)) {
            return before;
        }
        HeapRoom.require((long) bytes.length * EXPANSION);
        return new AccessFile(path, bytes, reading::pace);
    }

    private static final class Type implements ValueType<AccessFile> {
        /** {@link Uses} tells the cache of routes when the content has changed. */
        private static final FileType PATH = new FileType().unread();

        @Override
        public @Nullable AccessFile read(Node node, String path, Reading reading) {
            FileRef named = PATH.read(node, path, reading);
            if (named == null) {
                return null;
            }
            AccessFiles files = of(reading);
            Path absolute = named.path().toAbsolutePath();
            Loaded result = files.load(absolute, reading);
            if (result.file() != null) {
                reading.repeatably(new Uses(result.file()));
            } else if (files.reported.add(absolute)) {
                reading.refuse(Spot.of(node, path), result.problem());
            } else {
                reading.noteEffect();
            }
            return result.file();
        }

        @Override
        public String expected() {
            return PATH.expected();
        }

        @Override
        public Map<String, Object> schema() {
            return PATH.schema();
        }
    }
}
