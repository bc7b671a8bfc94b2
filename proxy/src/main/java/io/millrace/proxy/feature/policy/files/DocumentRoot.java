package io.millrace.proxy.feature.policy.files;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the file for a request path, and never one outside the root. The root is resolved for each request, so it may be
 * a symbolic link that a deployment switches.
 *
 * <p>Threading: immutable. It blocks, so never on an event loop.
 *
 * @param index file names to try in a directory
 * @param fallback served in place of a missing file; null for none
 */
@NullMarked
record DocumentRoot(
        Path root, List<FilePath> index, @Nullable FilePath fallback) {

    /** A regular file or a directory. {@code name} is the requested one, which for a link differs from the real one. */
    record Entry(Path realPath, String name, BasicFileAttributes attributes) {}

    /** Returns null for nothing. A directory is returned only for a path without the trailing slash. */
    @Nullable
    Entry find(FilePath path) throws IOException {
        Path realRoot = realPath(root);
        if (realRoot == null) {
            return null;
        }
        Entry found = entry(realRoot, realRoot, path);
        if (found != null && path.trailingSlash()) {
            found = firstFile(realRoot, found.realPath(), index);
        }
        return found != null || fallback == null ? found : firstFile(realRoot, realRoot, List.of(fallback));
    }

    private static @Nullable Entry firstFile(Path realRoot, Path directory, List<FilePath> names) throws IOException {
        for (FilePath name : names) {
            Entry found = entry(realRoot, directory, name);
            if (found != null && found.attributes().isRegularFile()) {
                return found;
            }
        }
        return null;
    }

    /* Opening a named pipe or a device could block a thread for good. */
    private static @Nullable Entry entry(Path realRoot, Path directory, FilePath path) throws IOException {
        Path real = realPath(directory.resolve(path.relative()));
        if (real == null || !real.startsWith(realRoot)) {
            return null;
        }
        BasicFileAttributes attributes =
                Files.readAttributes(real, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        return attributes.isRegularFile() || attributes.isDirectory() ? new Entry(real, path.name(), attributes) : null;
    }

    private static @Nullable Path realPath(Path path) throws IOException {
        try {
            return path.toRealPath();
        } catch (AccessDeniedException denied) {
            throw denied;
        } catch (FileSystemException missing) {
            // Java has no subclass for ENOTDIR, ELOOP or ENAMETOOLONG, all of which a client can provoke.
            return null;
        }
    }
}
