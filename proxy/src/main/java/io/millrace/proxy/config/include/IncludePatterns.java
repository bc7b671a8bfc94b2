package io.millrace.proxy.config.include;

import io.millrace.proxy.config.schema.ConfigFile;
import io.millrace.proxy.config.schema.FileLimits;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.NullMarked;

/** Finds and reads the files that {@code include} names. Problems go to the reading. */
@NullMarked
public final class IncludePatterns {
    private static final int MAX_FILES = 20_000;
    private static final int MAX_DIRECTORY_ENTRIES = 200_000;
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[{]");

    /** Hidden files, and what editors and package managers leave behind. */
    private static final Pattern SKIPPED =
            Pattern.compile("(?s)[.#].*|.*(~|\\.(bak|orig|rej|save|swp|tmp|(dpkg|ucf)-[a-z]+|rpm(new|orig|save)))");

    private final Reading reading;
    private final Path base;
    private final Set<Path> realPaths = new HashSet<>();
    private final List<Path> names = new ArrayList<>();
    private int entries;

    /** Looks for the files now. A file that is matched again, also through a link, keeps its first place. */
    public IncludePatterns(List<Located<String>> patterns, Reading reading) {
        this.reading = reading;
        this.base = reading.beside("");
        for (Located<String> pattern : patterns) {
            try {
                add(pattern);
            } catch (Refused refused) {
                reading.refuse(pattern.spot(), refused, pattern.value());
            } catch (PatternSyntaxException malformed) {
                reading.refuse(
                        pattern.spot(), new Refused("not a pattern", "one such as sites/*.yaml"), pattern.value());
            } catch (InvalidPathException unmappable) {
                reading.refuse(
                        pattern.spot(),
                        "file name that this locale cannot encode (expected: ASCII, or a UTF-8 locale)");
            } catch (IOException | DirectoryIteratorException failed) {
                refuse(pattern, failed);
            }
        }
    }

    /** The files that were found, in order. */
    public List<Path> paths() {
        return names.stream().map(base::resolve).toList();
    }

    /** Reads them, within what a main file of this size leaves of the size limit. */
    public List<IncludedFile> read(int mainBytes) {
        List<IncludedFile> files = new ArrayList<>();
        long total = mainBytes;
        for (Path name : names) {
            String label = label(name.toString(), reading);
            byte[] bytes = reading.inFile(label, () -> ConfigFile.bytesOrNull(base.resolve(name), reading));
            if (bytes == null) {
                continue;
            }
            total += bytes.length;
            if (total > FileLimits.bytes()) {
                reading.refuseFile("with its includes up to " + label + ", " + FileLimits.tooManyBytes());
                break;
            }
            files.add(new IncludedFile(name.toString(), bytes));
        }
        return List.copyOf(files);
    }

    public static boolean hasWildcard(String pattern) {
        return WILDCARD.matcher(pattern).find();
    }

    /** What messages call an included file. */
    static String label(String name, Reading reading) {
        String main = reading.currentFile();
        return (name.startsWith("/") ? "" : main.substring(0, main.lastIndexOf('/') + 1)) + Refused.printable(name);
    }

    private void add(Located<String> pattern) throws IOException, Refused {
        boolean wildcard = hasWildcard(pattern.value());
        List<Path> matches = expand(Path.of(pattern.value())).stream()
                .filter(name -> !wildcard || !Files.isDirectory(base.resolve(name)))
                .sorted()
                .toList();
        if (matches.isEmpty()) {
            reading.warn(pattern.spot(), "no file matches " + Refused.quoted(pattern.value()));
        }
        for (Path name : matches) {
            Path file = base.resolve(name);
            // Opening a FIFO would block the reload.
            if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
                reading.refuse(
                        pattern.spot(),
                        label(name.toString(), reading)
                                + " is not a regular file (expected: a file, or a pattern such as sites/*.yaml)");
            } else if (!isMain(file) && realPaths.add(file.toRealPath())) {
                if (names.size() == MAX_FILES) {
                    throw new Refused("too many files with", "at most " + MAX_FILES + " in all");
                }
                names.add(name);
            }
        }
    }

    private boolean isMain(Path file) throws IOException {
        Path main = Path.of(reading.currentFile());
        return Files.exists(main) && Files.isSameFile(main, file);
    }

    /** What comes before the first wildcard must exist, so that a typo or a lost mount does not remove every site. */
    private List<Path> expand(Path pattern) throws IOException, Refused {
        if (pattern.toString().contains("**")) {
            throw new Refused("recursive pattern", "one * for each level, such as sites/*/*.yaml");
        }
        List<Path> found = List.of(Path.of(pattern.isAbsolute() ? "/" : ""));
        boolean afterWildcard = false;
        for (Path segment : pattern) {
            boolean wildcard = hasWildcard(segment.toString());
            List<Path> next = new ArrayList<>();
            for (Path directory : found) {
                Path name = directory.resolve(segment);
                if (afterWildcard
                        && !Files.readAttributes(base.resolve(directory), BasicFileAttributes.class)
                                .isDirectory()) {
                    continue;
                }
                if (wildcard) {
                    addMatches(directory, segment, next);
                } else if (!afterWildcard || !Files.notExists(base.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
                    next.add(name);
                }
            }
            found = next;
            afterWildcard |= wildcard;
        }
        return found;
    }

    private void addMatches(Path directory, Path segment, List<Path> matches) throws IOException, Refused {
        PathMatcher matcher = base.getFileSystem().getPathMatcher("glob:" + segment);
        try (DirectoryStream<Path> listing = Files.newDirectoryStream(base.resolve(directory))) {
            for (Path entry : listing) {
                if (++entries > MAX_DIRECTORY_ENTRIES) {
                    throw new Refused("too many names to search for", "at most " + MAX_DIRECTORY_ENTRIES + " in all");
                }
                Path name = entry.getFileName();
                if (matcher.matches(name) && !SKIPPED.matcher(name.toString()).matches()) {
                    matches.add(directory.resolve(name));
                }
            }
        }
    }

    private void refuse(Located<String> pattern, Exception failed) {
        String reason = "";
        if (failed instanceof NoSuchFileException) {
            reason = ": no such file or directory, or a broken link";
        } else if (failed instanceof AccessDeniedException) {
            reason = ": permission denied";
        } else if (failed instanceof NotDirectoryException) {
            reason = ": not a directory";
        }
        reading.refuse(pattern.spot(), "cannot read " + Refused.printable(failed.getMessage() + reason));
    }
}
