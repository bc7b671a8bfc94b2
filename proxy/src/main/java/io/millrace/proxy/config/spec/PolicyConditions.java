package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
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

    /**
     * A path matches in every form and case, and an exact one also with a final slash. Backends take all of these for the
     * same page.
     */
    public static List<MatchConfig> build(Values policy, Key<List<Located<Values>>> key) {
        return policy.items(key).stream()
                .map(match -> match.value().with(MatchSpec.IGNORE_CASE, new Located<>(true, match.spot())))
                .flatMap(match -> forms(match).map(form -> WildcardPaths.resolveAll(MatchSpec.build(match, form))))
                .map(match -> match.withPaths(match.paths().stream()
                        .flatMap(PolicyConditions::spellings)
                        .toList()))
                .toList();
    }

    private static Stream<String> spellings(String path) {
        return path.startsWith("=") && !path.endsWith("/") ? Stream.of(path, path + "/") : Stream.of(path);
    }

    private static Stream<PathForm> forms(Values match) {
        return MatchSpec.PATH_KEYS.stream().anyMatch(match::says)
                ? Stream.of(PathForm.values())
                : Stream.of(PathForm.RAW);
    }
}
