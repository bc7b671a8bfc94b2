package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.include.IncludePatterns;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.NullMarked;

/**
 * A pattern of {@code include}, to test a file against.
 *
 * @param directory the part before the first wildcard
 * @param segments the rest, with the file's name first
 */
@NullMarked
record IncludePattern(Path directory, List<PathMatcher> segments) {

    /** Empty for a plain file name. */
    static Optional<IncludePattern> of(Path base, String text) {
        Path pattern = Path.of(text);
        Path directory = pattern.isAbsolute() ? Path.of("/") : base;
        List<PathMatcher> segments = new ArrayList<>();
        try {
            for (Path segment : pattern) {
                if (segments.isEmpty() && !IncludePatterns.hasWildcard(segment.toString())) {
                    directory = directory.resolve(segment);
                } else {
                    segments.add(0, base.getFileSystem().getPathMatcher("glob:" + segment));
                }
            }
        } catch (PatternSyntaxException malformed) {
            // A configuration is valid only as long as no directory leads to such a segment.
            return Optional.empty();
        }
        return segments.isEmpty() ? Optional.empty() : Optional.of(new IncludePattern(directory, segments));
    }

    /** Blocks if the names match. */
    boolean matches(Path file) {
        Path rest = file;
        for (PathMatcher segment : segments) {
            Path parent = rest.getParent();
            if (parent == null || !segment.matches(rest.getFileName())) {
                return false;
            }
            rest = parent;
        }
        return PrivateIndex.isSameFile(rest, directory);
    }
}
