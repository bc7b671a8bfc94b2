package io.millrace.proxy.config.route;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PathForm;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One host and one path of a route.
 *
 * @param route the index of the route in its listener
 * @param host empty for any
 * @param path {@code =/x}, a prefix without its last slash, or the text of the expression
 * @param examples paths that it matches
 */
@NullMarked
record RouteEntry(
        int route,
        String host,
        String path,
        @Nullable Pattern regex,
        RouteConditions conditions,
        List<String> examples) {

    private static final java.util.regex.Pattern ESCAPE = java.util.regex.Pattern.compile("%[0-9A-Fa-f]{2}");

    static List<RouteEntry> of(int route, MatchConfig match) {
        RouteConditions conditions = RouteConditions.of(match);
        boolean anyPath = match.paths().isEmpty() && match.pathRegexes().isEmpty();
        List<RouteEntry> entries = new ArrayList<>();
        for (String host : match.hosts().isEmpty() ? List.of("") : match.hosts()) {
            for (String written : anyPath ? List.of("/") : match.paths()) {
                String path = match.pathForm() == PathForm.RAW || !written.contains("%") ? written : normal(written);
                if (path.startsWith("=")) {
                    entries.add(new RouteEntry(route, host, path, null, conditions, List.of(path.substring(1))));
                } else {
                    String prefix = withoutLastSlash(path);
                    entries.add(new RouteEntry(route, host, prefix, null, conditions, List.of(path, prefix + "/x")));
                }
            }
            for (Pattern regex : match.pathRegexes()) {
                entries.add(
                        new RouteEntry(route, host, regex.pattern(), regex, conditions, PathRegexes.examples(regex)));
            }
        }
        return List.copyOf(entries);
    }

    static String withoutLastSlash(String path) {
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }

    /** As the route table compares it: unreserved characters decoded, and other escapes in upper case. */
    private static String normal(String path) {
        return ESCAPE.matcher(path).replaceAll(escape -> {
            String decoded = Character.toString(Integer.parseInt(escape.group().substring(1), 16));
            return Matcher.quoteReplacement(
                    decoded.matches("[\\w.~-]") ? decoded : escape.group().toUpperCase(Locale.ROOT));
        });
    }

    boolean isExact() {
        return regex == null && path.startsWith("=");
    }

    boolean matches(String requested) {
        if (regex != null) {
            return regex.matcher(requested).find();
        }
        return isExact() ? examples.contains(requested) : isBelow(requested, path);
    }

    /** False only if no path matches both. */
    boolean mayOverlap(RouteEntry other) {
        return regex != null
                || other.regex != null
                || isExact()
                || other.isExact()
                || isBelow(path, other.path)
                || isBelow(other.path, path);
    }

    private static boolean isBelow(String path, String prefix) {
        return path.startsWith(prefix) && (path.length() == prefix.length() || path.charAt(prefix.length()) == '/');
    }
}
