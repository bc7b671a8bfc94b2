package io.millrace.proxy.traffic.guard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.traffic.route.RouteRequest;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The paths that a lenient backend takes for those of a match: case and a final slash do not count, and an asterisk
 * stands for any text. Immutable.
 */
@NullMarked
final class LoosePath {
    private final PathGlobs globs;
    private final List<LooseRegex> regexes;

    LoosePath(MatchConfig match) {
        globs = PathGlobs.loose(match);
        regexes = match.pathRegexes().stream().map(LooseRegex::new).toList();
    }

    /** False only if it does not match. Allocates nothing. */
    boolean mayMatch(RouteRequest request) {
        if (!globs.matches(request)
                && !(hasFinalSlash(request)
                        && globs.matches(request.path(), request.pathStart(), request.pathEnd() - 1))) {
            return false;
        }
        for (int i = 0; i < regexes.size(); i++) {
            if (regexes.get(i).mayBeFound(request)) {
                return true;
            }
        }
        return regexes.isEmpty();
    }

    boolean matches(RouteRequest request) {
        if (matchesWhole(request)) {
            return true;
        }
        if (!hasFinalSlash(request)) {
            return false;
        }
        request.lookAt(request.path(), request.pathStart(), request.pathEnd() - 1);
        boolean matches = matchesWhole(request);
        request.lookAt(request.path(), request.pathStart(), request.pathEnd() + 1);
        return matches;
    }

    boolean matches(String path) {
        return matches(lookingAt(path));
    }

    static RouteRequest lookingAt(String path) {
        RouteRequest request = new RouteRequest();
        request.lookAt(path.getBytes(ISO_8859_1), 0, path.length());
        return request;
    }

    private boolean matchesWhole(RouteRequest request) {
        if (!globs.matches(request)) {
            return false;
        }
        for (int i = 0; i < regexes.size(); i++) {
            if (regexes.get(i).isFound(request)) {
                return true;
            }
        }
        return regexes.isEmpty();
    }

    private static boolean hasFinalSlash(RouteRequest request) {
        return request.pathEnd() - request.pathStart() > 1 && request.path()[request.pathEnd() - 1] == '/';
    }
}
