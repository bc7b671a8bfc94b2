package io.millrace.proxy.traffic.guard;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.traffic.policy.TargetConditions;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.route.RouteRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The keys {@code path}, {@code path-prefix} and {@code path-suffix} of a match, with an asterisk for any text.
 * Immutable; a comparison allocates nothing.
 */
@NullMarked
public final class PathGlobs {

    /** A path must match one glob of each key. */
    private final List<List<Glob>> keys = new ArrayList<>(1);

    private PathGlobs(MatchConfig match, boolean loose) {
        // The prefix / also takes the * of OPTIONS.
        if (!match.paths().contains("/")) {
            add(match.paths(), PathGlobs::ofPath, match, loose);
        }
        if (!match.pathPrefixes().contains("/")) {
            add(match.pathPrefixes(), prefix -> Stream.of(prefix + "*", prefix), match, loose);
        }
        add(match.pathSuffixes(), suffix -> Stream.of("*" + suffix), match, loose);
    }

    public static PathGlobs asWritten(MatchConfig match) {
        return new PathGlobs(match, false);
    }

    /** They also match in any case, without their escapes, and without their own final slash. */
    static PathGlobs loose(MatchConfig match) {
        return new PathGlobs(match, true);
    }

    private static Stream<String> ofPath(String path) {
        if (path.startsWith("=")) {
            return Stream.of(path.substring(1));
        }
        String prefix = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
        return Stream.of(prefix, prefix + "/*");
    }

    private void add(List<String> texts, Function<String, Stream<String>> patterns, MatchConfig match, boolean loose) {
        if (texts.isEmpty()) {
            return;
        }
        PathView form = TargetConditions.view(match);
        List<Glob> globs = new ArrayList<>(2);
        for (String pattern : texts.stream().flatMap(patterns).toList()) {
            globs.add(glob(pattern, form::configured, loose || match.ignoreCase()));
            // Only after a literal: without its slash, the suffix / would match every path.
            String shorter = loose && pattern.length() > 1 && pattern.endsWith("/") && !pattern.endsWith("*/")
                    ? pattern.substring(0, pattern.length() - 1)
                    : pattern;
            if (!shorter.equals(pattern)) {
                globs.add(glob(shorter, form::configured, true));
            }
            if (loose && pattern.contains("%")) {
                Stream.of(pattern, shorter).distinct().forEach(each -> globs.add(glob(each, PathGlobs::decoded, true)));
            }
        }
        keys.add(List.copyOf(globs));
    }

    private static String decoded(String text) {
        return PathView.DECODED.configured(text);
    }

    private static Glob glob(String pattern, Function<String, String> spelling, boolean ignoreCase) {
        List<String> pieces = new ArrayList<>(2);
        for (String piece : pattern.split("\\*", -1)) {
            pieces.add(spelling.apply(piece));
        }
        return new Glob(pieces, ignoreCase);
    }

    public boolean matches(RouteRequest request) {
        return matches(request.path(), request.pathStart(), request.pathEnd());
    }

    boolean matches(byte[] path, int start, int end) {
        for (int key = 0; key < keys.size(); key++) {
            List<Glob> globs = keys.get(key);
            int i = 0;
            while (i < globs.size() && !globs.get(i).matches(path, start, end)) {
                i++;
            }
            if (i == globs.size()) {
                return false;
            }
        }
        return true;
    }

    /** Every match starts with the {@link Glob#stem} of one of these. */
    List<String> stems() {
        return keys.isEmpty()
                ? List.of("")
                : keys.get(0).stream().map(Glob::stem).toList();
    }
}
