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
 */
@NullMarked
record RouteEntry(
        int route, String host, String path, @Nullable Pattern regex, RouteConditions conditions) {

    private static final java.util.regex.Pattern ESCAPE = java.util.regex.Pattern.compile("%[0-9A-Fa-f]{2}");

    static List<RouteEntry> of(int route, MatchConfig match) {
        RouteConditions conditions = RouteConditions.of(match);
        boolean anyPath = match.paths().isEmpty() && match.pathRegexes().isEmpty();
        List<RouteEntry> entries = new ArrayList<>();
        for (String host : match.hosts().isEmpty() ? List.of("") : match.hosts()) {
            for (String written : anyPath ? List.of("/") : match.paths()) {
                String path = match.pathForm() == PathForm.RAW || !written.contains("%") ? written : normal(written);
                entries.add(new RouteEntry(
                        route, host, path.startsWith("=") ? path : withoutLastSlash(path), null, conditions));
            }
            for (Pattern regex : match.pathRegexes()) {
                entries.add(new RouteEntry(route, host, regex.pattern(), regex, conditions));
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
        return isExact() ? path.substring(1).equals(requested) : isBelow(requested, path);
    }

    private static boolean isBelow(String path, String prefix) {
        return path.startsWith(prefix) && (path.length() == prefix.length() || path.charAt(prefix.length()) == '/');
    }
}
