package io.millrace.proxy.config;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The value of a policy's key that selects requests: one or more matches, written as in {@code match.not}. */
@NullMarked
public final class PolicyConditions {

    private PolicyConditions() {}

    public static Key<List<Located<Values>>> key(String name, String description) {
        return Key.optional(name, MatchSpec.NOT.type(), "none", description);
    }

    public static void check(Values policy, Key<List<Located<Values>>> key, Reading reading) {
        CrossChecks.present(policy.items(key)).forEach(match -> MatchChecks.checkExclusion(key, match, reading));
    }

    /** A match on the path is built for each path form, because the backend may read the path in any of them. */
    public static List<MatchConfig> build(Values policy, Key<List<Located<Values>>> key) {
        return policy.items(key).stream()
                .map(Located::value)
                .flatMap(match -> forms(match).map(form -> WildcardPaths.resolveAll(MatchSpec.build(match, form))))
                .toList();
    }

    private static Stream<PathForm> forms(Values match) {
        return MatchSpec.PATH_KEYS.stream().anyMatch(match::says)
                ? Stream.of(PathForm.values())
                : Stream.of(PathForm.RAW);
    }
}
