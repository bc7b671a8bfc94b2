package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.feature.policy.files.DocumentRoot.Entry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The private paths, by name and by inode. A name is compared with the disk at each lookup, so it also hides a file that
 * was replaced a moment ago. The inodes, as of the time of the index, reveal links and bind mounts with other names.
 *
 * <p>Threading: immutable. It blocks, so never on an event loop.
 */
@NullMarked
final class PrivateIndex {

    /** What log rotation, compression, editors and deployment tools append to the name of a copy. */
    private static final Pattern COPY_SUFFIX = Pattern.compile("(?<=[^/])(?:~|[._-](?:~?[0-9][0-9@:TZ]*"
            + "|(?:bak|backup|old|new|orig|save|tmp|swp)[0-9]*|gz|br|zst|xz|bz2|(?:dpkg|ucf)-[a-z]+|rpm[a-z]+))\\z");

    /** The URI of {@code #name#}, in which Emacs keeps unsaved changes. */
    private static final Pattern AUTO_SAVE = Pattern.compile("/%23([^/]+)%23\\z");

    private final Map<String, Set<Path>> parentsByName = new HashMap<>();
    private final Map<Object, Path> byInode = new HashMap<>();
    private final List<IncludePattern> patterns;
    private final boolean hasDirectories;

    PrivateIndex(List<Path> paths, List<IncludePattern> patterns) {
        this.patterns = patterns;
        boolean directories = false;
        for (Path path : paths) {
            addName(path);
            try {
                BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
                directories |= attributes.isDirectory();
                byInode.put(attributes.fileKey(), path);
                addName(path.toRealPath());
            } catch (IOException missing) {
                // Its name hides it once it exists.
            }
        }
        hasDirectories = directories;
    }

    private void addName(Path path) {
        if (path.getParent() != null) {
            parentsByName
                    .computeIfAbsent(path.getFileName().toString(), name -> new HashSet<>())
                    .add(path.getParent());
        }
    }

    boolean hides(Entry entry) {
        Path real = entry.realPath();
        if (!entry.attributes().isRegularFile()) {
            return isInPrivateDirectory(real, entry.root());
        }
        Path requested = entry.root().realRoot().resolve(entry.relative());
        boolean named = hasPrivateInode(real, entry.attributes().fileKey())
                || isNamedOrCopy(real)
                || (!requested.equals(real) && isNamedOrCopy(requested));
        return (named && !PublicPem.isAllOf(real)) || isInPrivateDirectory(real.getParent(), entry.root());
    }

    /** What lies above the root does not count: {@code /var/lib/millrace/www} is a root like any other. */
    private boolean isInPrivateDirectory(@Nullable Path start, DocumentRoot root) {
        for (Path directory = start; directory != null; directory = directory.getParent()) {
            if (isNamed(directory) || (hasDirectories && hasPrivateInode(directory, inode(directory)))) {
                return true;
            }
            if (directory.equals(root.realRoot())) {
                break;
            }
        }
        return false;
    }

    /** The inode of a deleted file may have gone to another one. */
    private boolean hasPrivateInode(Path path, @Nullable Object inode) {
        Path known = inode == null ? null : byInode.get(inode);
        return known != null && isSameFile(known, path);
    }

    private boolean isNamedOrCopy(Path file) {
        if (isNamedOrIncluded(file)) {
            return true;
        }
        String name = file.getFileName().toString();
        if (!name.endsWith("#") && !COPY_SUFFIX.matcher(name).find()) {
            return false;
        }
        // A URI keeps the bytes of a name that the locale cannot decode.
        String uri = file.toUri().toString();
        Matcher autoSave = AUTO_SAVE.matcher(uri);
        if (autoSave.find()) {
            return isNamedOrIncluded(Path.of(URI.create(autoSave.replaceFirst("/$1"))));
        }
        Matcher suffix = COPY_SUFFIX.matcher(uri);
        while (suffix.find()) {
            if (isNamedOrIncluded(Path.of(URI.create(uri.substring(0, suffix.start()))))) {
                return true;
            }
            suffix.region(0, suffix.start());
        }
        return false;
    }

    private boolean isNamedOrIncluded(Path file) {
        return isNamed(file) || patterns.stream().anyMatch(pattern -> pattern.matches(file));
    }

    private boolean isNamed(Path path) {
        Path parent = path.getParent();
        Set<Path> parents =
                parent == null ? null : parentsByName.get(path.getFileName().toString());
        return parent != null && parents != null && parents.stream().anyMatch(each -> isSameFile(each, parent));
    }

    private static @Nullable Object inode(Path path) {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        } catch (IOException missing) {
            return null;
        }
    }

    static boolean isSameFile(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException missing) {
            return false;
        }
    }
}
