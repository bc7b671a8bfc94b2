package io.millrace.proxy.feature.cache;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.ValueMatch;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The text of a match that {@link RouteIds} hashes. Stored caches depend on it, so a new condition adds text only where
 * a match uses it.
 */
@NullMarked
final class MatchText {

    private MatchText() {}

    static String of(List<MatchConfig> matches) {
        return matches.stream().map(MatchText::of).toList().toString();
    }

    static String of(MatchConfig match) {
        return "MatchConfig[hosts=" + match.hosts() + ", hostRegexes=" + match.hostRegexes()
                + ", paths=" + match.paths() + ", pathPrefixes=" + match.pathPrefixes()
                + ", pathSuffixes=" + match.pathSuffixes() + ", pathRegexes=" + match.pathRegexes()
                + ", ignoreCase=" + match.ignoreCase() + ", pathForm=" + match.pathForm()
                + ", methods=" + match.methods() + ", headers=" + values(match.headers())
                + ", query=" + values(match.query()) + ", raw=" + values(match.raw()) + ", file=" + match.file()
                + ", scheme=" + match.scheme() + ", sources=" + match.sources() + ", not=" + of(match.not()) + "]";
    }

    private static List<String> values(List<ValueMatch> matches) {
        return matches.stream()
                .map(match -> "ValueMatch[name=" + match.name() + ", values=" + match.values()
                        + ", part=" + match.part() + ", ignoreCase=" + match.ignoreCase() + ", items=" + match.items()
                        + ", regex=" + match.regex() + ", present=" + match.present() + "]")
                .toList();
    }
}
