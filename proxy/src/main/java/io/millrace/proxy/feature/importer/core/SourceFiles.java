package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the files of one import, within limits for all of them together. */
@NullMarked
public final class SourceFiles {

    private static final int MAX_MIB = 16;
    private static final int MAX_FILES = 20_000;
    private static final int MAX_INCLUDE_DEPTH = 16;

    /** Parses an included file. */
    public interface Parser<T> {
        T parse(SourceFile file) throws ImportException;
    }

    private final Deque<Path> including = new ArrayDeque<>();
    private int bytesLeft = MAX_MIB << 20;
    private int filesLeft = MAX_FILES;

    /** Reads a file that the user named, which may be a pipe. */
    public SourceFile read(Path path) throws ImportException {
        if (Files.isDirectory(path)) {
            throw new ImportException(path + " is a directory (expected: a configuration file)");
        }
        try (InputStream in = Files.newInputStream(path)) {
            return read(path, in);
        } catch (NoSuchFileException e) {
            throw new ImportException("cannot read " + path + ": no such file");
        } catch (AccessDeniedException e) {
            throw new ImportException("cannot read " + path + ": permission denied");
        } catch (IOException e) {
            throw new ImportException("cannot read " + path + ": " + e.getMessage());
        }
    }

    /** Reads a stream, such as standard input. */
    public SourceFile read(Path name, InputStream in) throws IOException, ImportException {
        byte[] bytes = in.readNBytes(bytesLeft + 1);
        count(name, bytes.length);
        String text = new String(bytes, StandardCharsets.UTF_8);
        if (text.indexOf(0) >= 0) {
            throw new ImportException(name + " is not a text file in UTF-8");
        }
        text = text.substring(text.startsWith("\ufeff") ? 1 : 0).replace("\r\n", "\n");
        checkLineEnds(name, text.strip());
        return new SourceFile(name, text);
    }

    /** All three programs end a line only at LF, so a comment or directive would swallow the lines after it. */
    private static void checkLineEnds(Path name, String text) throws ImportException {
        // To nginx a CR is white space, which does no harm without comments.
        boolean crIsHarmless = text.contains(";\r") && !text.contains("#");
        long lineFeeds = text.chars().filter(c -> c == '\n').count();
        for (int end : new int[] {'\r', 0x85, 0x2028}) {
            if (text.chars().filter(c -> c == end).count() > lineFeeds && !(end == '\r' && crIsHarmless)) {
                throw new ImportException("%s has %s line ends (expected: LF or CRLF); convert it and import again"
                        .formatted(name, end == '\r' ? "CR" : "U+%04X".formatted(end)));
            }
        }
    }

    /** Reads a file that a directive names; null unless it is a readable regular file, since a pipe could block. */
    public @Nullable SourceFile readNamed(Path path) throws ImportException {
        return Files.isRegularFile(path) && Files.isReadable(path) ? read(path) : null;
    }

    /** Parses an included file, unless it is already being parsed. */
    public <T> T include(Directive include, SourceFile file, Parser<T> parser) throws ImportException {
        Path path = file.path().toAbsolutePath().normalize();
        if (including.contains(path)) {
            throw new ImportException(include.place() + ": include loop: " + file.name() + " includes itself");
        }
        if (including.size() == MAX_INCLUDE_DEPTH) {
            throw new ImportException(include.place() + ": more than " + MAX_INCLUDE_DEPTH + " levels of includes");
        }
        // Counted for each use, because a few small files that include each other twice grow exponentially.
        count(file.path(), file.text().length());
        including.push(path);
        try {
            return parser.parse(file);
        } finally {
            including.pop();
        }
    }

    /** The existing paths that match a shell pattern, sorted. A wildcard does not match a leading dot. */
    public List<Path> glob(Path pattern) throws ImportException {
        List<Path> found = List.of(pattern.isAbsolute() ? Path.of("/") : Path.of(""));
        for (Path segment : pattern) {
            List<Path> next = new ArrayList<>();
            for (Path directory : found) {
                addMatches(directory, segment.toString(), next);
            }
            found = next;
        }
        return found.stream().filter(Files::exists).sorted().toList();
    }

    public static boolean isPattern(String path) {
        return path.chars().anyMatch(character -> "*?[".indexOf(character) >= 0);
    }

    private void addMatches(Path directory, String segment, List<Path> matches) throws ImportException {
        if (!isPattern(segment)) {
            matches.add(directory.resolve(segment));
        } else if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, segment)) {
                for (Path entry : entries) {
                    count(entry, 0);
                    if (segment.startsWith(".")
                            || !entry.getFileName().toString().startsWith(".")) {
                        matches.add(entry);
                    }
                }
            } catch (IOException | DirectoryIteratorException | PatternSyntaxException e) {
                throw new ImportException("cannot list " + directory.resolve(segment));
            }
        }
    }

    private void count(Path name, int bytes) throws ImportException {
        bytesLeft -= bytes;
        if (bytesLeft < 0) {
            throw new ImportException(name + ": the input is larger than " + MAX_MIB + " MiB, with its includes");
        }
        if (--filesLeft < 0) {
            throw new ImportException(name + ": the input names more than " + MAX_FILES + " files");
        }
    }
}
