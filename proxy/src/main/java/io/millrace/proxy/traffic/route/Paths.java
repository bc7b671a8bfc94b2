package io.millrace.proxy.traffic.route;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The index from a path to the target of the most specific route among those of one host pattern and rank: the exact one, else the
 * first regular expression, else the longest prefix, else the one without a path. A route whose condition is not met is skipped.
 *
 * <p>Threading: immutable.
 * <br>Limits: without regular expressions, looks at no more bytes of a path than the longest configured path has, plus one.
 */
final class Paths<T> implements RouteGroup<T> {

    private record Targets<T>(Candidates<T> exact, Candidates<T> prefix) {}

    /* Prefixes without their last slash; that of / is the rest. */
    private final ByteKeys<Targets<T>> known;
    private final RegexRoutes<T> regexes;
    private final Candidates<T> rest;
    private final boolean anyGuarded;
    private final int rank;
    private final List<Route<T>> routes;
    private final GuardIndex<T> guards;

    Paths(List<Route<T>> routes, RouteRules rules) {
        PathView form = rules.form();
        this.routes = routes;
        this.rank = routes.get(0).rank();
        Map<String, List<Route<T>>> byPath = new HashMap<>();
        for (Route<T> route : routes) {
            if (route.pathRegex() == null) {
                byPath.computeIfAbsent(key(route.path(), form), unseen -> new ArrayList<>())
                        .add(route);
            }
        }
        this.rest = Candidates.of(byPath.remove(""));
        Map<String, Targets<T>> targets = new HashMap<>();
        for (String key : byPath.keySet()) {
            targets.computeIfAbsent(
                    key.startsWith("=") ? key.substring(1) : key,
                    path -> new Targets<>(Candidates.of(byPath.get("=" + path)), Candidates.of(byPath.get(path))));
        }
        this.known = ByteKeys.forward(targets);
        this.regexes = RegexRoutes.of(routes);
        this.anyGuarded = routes.stream().anyMatch(Route::guarded);
        this.guards = GuardIndex.of(routes, rules);
    }

    @Override
    public GuardIndex<T> guards() {
        return guards;
    }

    @Override
    public List<Route<T>> inOrder() {
        return regexes == null
                ? routes
                : Stream.concat(regexes.routes().stream(), routes.stream()).toList();
    }

    boolean isMadeOf(List<Route<T>> others) {
        return routes.equals(others);
    }

    @Override
    public boolean anyGuarded() {
        return anyGuarded;
    }

    private static String key(String path, PathView form) {
        if (path == null) {
            return "";
        }
        return path.startsWith("=") ? "=" + normal(path.substring(1), form) : withoutLastSlash(normal(path, form));
    }

    /** Whether {@code path} is written as {@link Route} describes it. */
    static boolean isPattern(String path) {
        int start = path.startsWith("=") ? 1 : 0;
        return path.startsWith("/", start)
                && path.chars().skip(start).allMatch(c -> c > ' ' && c < 0x7f && c != '?' && c != '#');
    }

    @Override
    public Route<T> match(RouteRequest request, Route<T> best) {
        if (best != null && best.rank() <= rank) {
            return best;
        }
        Route<T> own = match(request.path(), request.pathStart(), request.pathEnd(), request);
        return own == null ? best : own;
    }

    /** The route for the path {@code bytes[start, end)}; {@code null} when no route has it. */
    private Route<T> match(byte[] bytes, int start, int end, RouteRequest request) {
        Route<T> found = Candidates.first(rest, request, null);
        int hash = ByteKeys.EMPTY_HASH;
        for (int i = start; i < end; i++) {
            if (i - start > known.longestKey()) {
                return regexOr(found, request);
            }
            if (bytes[i] == '/') {
                Targets<T> targets = known.find(hash, bytes, start, i);
                found = targets == null ? found : Candidates.first(targets.prefix, request, found);
            }
            hash = known.step(hash, bytes[i]);
        }
        Targets<T> own = known.find(hash, bytes, start, end);
        if (own != null) {
            Route<T> exact = Candidates.first(own.exact, request, null);
            if (exact != null) {
                return exact;
            }
            found = Candidates.first(own.prefix, request, found);
        }
        return regexOr(found, request);
    }

    private Route<T> regexOr(Route<T> byPrefix, RouteRequest request) {
        Route<T> byRegex = regexes == null ? null : regexes.match(request);
        return byRegex == null ? byPrefix : byRegex;
    }

    private static String normal(String path, PathView form) {
        if (form != PathView.NORMALIZED) {
            return form.configured(path);
        }
        byte[] bytes = path.getBytes(US_ASCII);
        return NormalPath.isNormal(bytes, 0, bytes.length)
                ? path
                : new String(NormalPath.of(bytes, 0, bytes.length), ISO_8859_1);
    }

    private static String withoutLastSlash(String path) {
        return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    }
}
