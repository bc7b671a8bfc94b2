package io.millrace.proxy.config.route;

import io.millrace.proxy.config.policy.MatchConfig;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;

/** Whether one match takes every host and path of another. It answers true only where the texts prove it. */
@NullMarked
final class MatchCoverage {

    private MatchCoverage() {}

    static boolean covers(MatchConfig wide, MatchConfig narrow, ComparisonBudget budget) {
        return budget.tryTake(size(wide) * size(narrow))
                && (wide.hosts().isEmpty() || each(narrow.hosts(), wide.hosts(), MatchCoverage::isHostIn))
                && (wide.hostRegexes().isEmpty() || each(narrow.hostRegexes(), wide.hostRegexes(), Object::equals))
                && (wide.pathRegexes().isEmpty() || each(narrow.pathRegexes(), wide.pathRegexes(), Object::equals))
                && coversPathTexts(wide, narrow);
    }

    private static boolean coversPathTexts(MatchConfig wide, MatchConfig narrow) {
        boolean anyPath = wide.paths().isEmpty() || wide.paths().contains("/");
        boolean anyPrefix = wide.pathPrefixes().isEmpty() || wide.pathPrefixes().contains("/");
        boolean anySuffix = wide.pathSuffixes().isEmpty();
        if (narrow.ignoreCase() && !wide.ignoreCase()) {
            return anyPath && anyPrefix && anySuffix;
        }
        return (anyPath || each(narrow.paths(), wide.paths(), MatchCoverage::isPathIn))
                && (anyPrefix
                        || each(narrow.pathPrefixes(), wide.pathPrefixes(), String::startsWith)
                        || each(
                                narrow.paths(),
                                wide.pathPrefixes(),
                                (path, text) -> stem(path).startsWith(text)))
                && (anySuffix || each(narrow.pathSuffixes(), wide.pathSuffixes(), MatchCoverage::isSuffixIn));
    }

    /** Whether there are narrow alternatives, and each is within one of the wide ones. */
    private static <T> boolean each(List<T> narrow, List<T> wide, BiPredicate<T, T> within) {
        return !narrow.isEmpty()
                && narrow.stream().allMatch(one -> wide.stream().anyMatch(other -> within.test(one, other)));
    }

    private static boolean isHostIn(String host, String pattern) {
        return host.equals(pattern) || (pattern.startsWith("*") && host.endsWith(pattern.substring(1)));
    }

    private static boolean isPathIn(String path, String pattern) {
        return pattern.startsWith("=") ? path.equals(pattern) : (stem(path) + "/").startsWith(stem(pattern) + "/");
    }

    /** The end of an escape may be no suffix once it is decoded. */
    private static boolean isSuffixIn(String suffix, String shorter) {
        return suffix.equals(shorter) || (!suffix.contains("%") && suffix.endsWith(shorter));
    }

    /** What every path that the pattern matches begins with. */
    private static String stem(String pattern) {
        return pattern.startsWith("=") ? pattern.substring(1) : RouteEntry.withoutLastSlash(pattern);
    }

    private static long size(MatchConfig match) {
        return 1L
                + match.hosts().size()
                + match.hostRegexes().size()
                + match.paths().size()
                + match.pathPrefixes().size()
                + match.pathSuffixes().size()
                + match.pathRegexes().size();
    }
}
