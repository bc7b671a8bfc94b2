package io.millrace.proxy.traffic.policy;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.TextPart;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.route.RouteRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The conditions of a match on host and path, for where the route table has no index of them. */
@NullMarked
public final class TargetConditions {

    private TargetConditions() {}

    /** How the match sees a path. */
    public static PathView view(MatchConfig match) {
        return switch (match.pathForm()) {
            case NORMALIZED -> PathView.NORMALIZED;
            case RAW -> PathView.RAW;
            case DECODED -> PathView.DECODED;
        };
    }

    /** One condition for each path key and for {@code host-regex}, the cheapest first. */
    static List<Predicate<RouteRequest>> of(MatchConfig match) {
        List<Predicate<RouteRequest>> all = new ArrayList<>();
        if (!match.paths().isEmpty() && !match.paths().contains("/")) {
            all.add(segments(match));
        }
        // As with path, the prefix / also takes the * of OPTIONS.
        if (!match.pathPrefixes().isEmpty() && !match.pathPrefixes().contains("/")) {
            all.add(path(match.pathPrefixes(), TextPart.START, match));
        }
        if (!match.pathSuffixes().isEmpty()) {
            all.add(path(match.pathSuffixes(), TextPart.END, match));
        }
        if (!match.hostRegexes().isEmpty()) {
            all.add(anyOf(
                    match.hostRegexes(),
                    (request, regex) -> regex.matcher(request.hostText()).find()));
        }
        if (!match.pathRegexes().isEmpty()) {
            all.add(anyOf(match.pathRegexes(), RouteRequest::pathHas));
        }
        return all;
    }

    private static Predicate<RouteRequest> segments(MatchConfig match) {
        List<String> whole = new ArrayList<>();
        List<String> above = new ArrayList<>();
        for (String path : match.paths()) {
            if (path.startsWith("=")) {
                whole.add(path.substring(1));
            } else {
                String prefix = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
                whole.add(prefix);
                above.add(prefix + "/");
            }
        }
        return path(whole, TextPart.WHOLE, match).or(path(above, TextPart.START, match));
    }

    private static Predicate<RouteRequest> path(List<String> written, TextPart part, MatchConfig match) {
        List<String> inForm = written.stream().map(view(match)::configured).toList();
        Texts texts = new Texts(inForm, part, match.ignoreCase());
        return request -> texts.matches(request.path(), request.pathStart(), request.pathEnd());
    }

    private static Predicate<RouteRequest> anyOf(List<Pattern> regexes, BiPredicate<RouteRequest, Pattern> test) {
        return request -> {
            for (int i = 0; i < regexes.size(); i++) {
                if (test.test(request, regexes.get(i))) {
                    return true;
                }
            }
            return false;
        };
    }

    /** The match that also takes each other reading of its own paths; an equal one if they have none. */
    public static MatchConfig withAliases(MatchConfig match) {
        return match.withPaths(
                match.paths().stream()
                        .flatMap(path ->
                                Stream.concat(Stream.of(path), view(match).aliases(path)))
                        .toList(),
                match.pathPrefixes().stream().flatMap(PathView::spellings).toList(),
                match.pathSuffixes().stream().flatMap(PathView::spellings).toList());
    }
}
