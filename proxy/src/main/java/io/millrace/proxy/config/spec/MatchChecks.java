package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.route.RouteConditions;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The rules between the keys of a match, and between the matches of one listener. */
@NullMarked
final class MatchChecks {
    private static final List<Key<?>> FILE_ORDER_ONLY =
            List.of(MatchSpec.HOST_REGEX, MatchSpec.PATH_PREFIX, MatchSpec.PATH_SUFFIX, MatchSpec.IGNORE_CASE);

    private MatchChecks() {}

    /** {@code order} is null if it was refused. */
    static void check(List<Located<Values>> routes, @Nullable RouteOrder order, Reading reading) {
        Map<List<Object>, Spot> first = new HashMap<>();
        for (Located<Values> route : routes) {
            reading.pace();
            Values match = route.value().of(RouteSpec.MATCH);
            if (match == null) {
                continue;
            }
            checkIgnoreCase(match, reading);
            CrossChecks.present(match.items(MatchSpec.NOT))
                    .forEach(other -> checkExclusion(MatchSpec.NOT, other, reading));
            if (order == RouteOrder.SPECIFIC
                    && checkRankable(match, reading)
                    && (reading.clean() || MatchSpec.isReadable(match))) {
                checkUnique(MatchSpec.build(match, PathForm.NORMALIZED), route.spot(), first, reading);
            }
        }
    }

    private static void checkIgnoreCase(Values match, Reading reading) {
        if (Boolean.TRUE.equals(match.of(MatchSpec.IGNORE_CASE))
                && MatchSpec.PATH_KEYS.stream().noneMatch(match::says)) {
            reading.refuse(
                    match.located(MatchSpec.IGNORE_CASE).spot(),
                    "ignore-case without a path (expected: path, path-prefix, path-suffix or path-regex beside it;"
                            + " a header has its own ignore-case)");
        }
    }

    static void checkExclusion(Key<?> key, Located<Values> match, Reading reading) {
        checkIgnoreCase(match.value(), reading);
        if (MatchSpec.SECTION.keys().stream().noneMatch(match.value()::says)) {
            reading.refuse(
                    match.spot(),
                    key.name() + " without a condition excludes every request (expected: a key of match)");
        }
    }

    /** Returns whether the default order has a place for the match. */
    private static boolean checkRankable(Values match, Reading reading) {
        for (Key<?> key : FILE_ORDER_ONLY) {
            if (match.says(key) && !Boolean.FALSE.equals(match.of(key))) {
                reading.refuse(
                        match.located(key).spot(),
                        key.name() + " has no place in the default order of routes (expected: route-order: file on"
                                + " the listener, where the first route that matches wins)");
                return false;
            }
        }
        if (match.says(MatchSpec.PATH) && match.says(MatchSpec.PATH_REGEX)) {
            reading.refuse(
                    match.located(MatchSpec.PATH_REGEX).spot(),
                    "path-regex beside path (expected: one of them, or route-order: file on the listener)");
            return false;
        }
        return true;
    }

    private static void checkUnique(MatchConfig match, Spot spot, Map<List<Object>, Spot> first, Reading reading) {
        for (String place : places(match)) {
            Spot before = first.putIfAbsent(identity(place, match), spot);
            if (before != null) {
                reading.refuse(spot, new Refused("duplicate match", "once; first on " + reading.lineOf(before)), place);
                return;
            }
        }
    }

    /** Equal for a host and path, from {@link #places}, of two matches that take the same requests there. */
    static List<Object> identity(String place, MatchConfig match) {
        // A host may be named "any".
        boolean anyHost = match.hosts().isEmpty();
        return match.hasConditions() ? List.of(place, anyHost, RouteConditions.of(match)) : List.of(place, anyHost);
    }

    /** Each host with each path, as a text that is the same for all spellings. */
    static List<String> places(MatchConfig match) {
        List<String> paths = new ArrayList<>();
        for (String path : match.paths()) {
            boolean slash = path.length() > 1 && path.startsWith("/") && path.endsWith("/");
            paths.add("path " + (slash ? path.substring(0, path.length() - 1) : path));
        }
        match.pathRegexes().forEach(regex -> paths.add("path-regex " + regex.pattern()));
        List<String> places = new ArrayList<>();
        for (String host : match.hosts().isEmpty() ? List.of("any") : match.hosts()) {
            (paths.isEmpty() ? List.of("path any") : paths).forEach(path -> places.add("host " + host + ", " + path));
        }
        return places;
    }
}
