package io.millrace.proxy.feature.policy.files;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One root directory, as it is resolved for one lookup. The configured path may be a symbolic link that a deployment
 * switches.
 *
 * <p>Threading: immutable. It blocks, so never on an event loop.
 *
 * @param followLinks whether a symbolic link may lead out of the directory
 */
@NullMarked
record DocumentRoot(Path realRoot, boolean followLinks, PrivateFiles hidden, boolean hidesSources) {

    /** A regular file or a directory. {@code relative} is the requested path, which for a link is not the real one. */
    record Entry(DocumentRoot root, Path relative, String name, Path realPath, BasicFileAttributes attributes) {}

    /** Returns null if the directory does not exist now. */
    static @Nullable DocumentRoot resolve(Path root, boolean followLinks, PrivateFiles hidden) throws IOException {
        Path real = realPath(root);
        return real == null ? null : new DocumentRoot(real, followLinks, hidden, hidden.hidesSources());
    }

    DocumentRoot withoutSources() {
        return new DocumentRoot(realRoot, followLinks, hidden, true);
    }

    /**
     * Returns null for nothing, for one of the node's own files, and for a named pipe or a device, whose opening could
     * block a thread for good.
     */
    @Nullable
    Entry find(Path relative, String name) throws IOException {
        Entry entry = findWithSources(relative, name);
        return entry != null && hidesSources && SourceFiles.isSource(entry) ? null : entry;
    }

    /** The same, but it also finds the source code that must not be served. */
    @Nullable
    Entry findWithSources(Path relative, String name) throws IOException {
        Path real = realPath(realRoot.resolve(relative));
        if (real == null || !(followLinks || real.startsWith(realRoot))) {
            return null;
        }
        BasicFileAttributes attributes =
                Files.readAttributes(real, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        boolean usable = attributes.isRegularFile() || attributes.isDirectory();
        Entry entry = new Entry(this, relative, name, real, attributes);
        return usable && !hidden.hides(entry) ? entry : null;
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
