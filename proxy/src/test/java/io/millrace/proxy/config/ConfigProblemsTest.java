package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.schema.Refused;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class ConfigProblemsTest {
    /** The table has "..." for each list of keys, so that a new key does not change it. */
    private static final Pattern KEY_LIST = Pattern.compile(
            "(unknown key \"[^\"]*\" \\(expected: |\\(expected: (?:[^()]* )?keys |a key, one of )[a-z0-9, -]+");

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void reportsExactlyTheProblemsOfTheTable(ProblemCase example) {
        assertThat(problems(ConfigReader.read("t.yaml", example.yaml()))).isEqualTo(example.problems());
    }

    @Test
    void listsTwelveKnownKeysButSuggestsFromAll() {
        List<String> known = List.of("a b c d e f g h i j k l m limits".split(" "));
        assertThat(Refused.unknown("key", known).message("limit"))
                .isEqualTo("unknown key \"limit\" (expected: a, b, c, d, e, f, g, h, i, j, k, l and 2 more;"
                        + " did you mean \"limits\"?)");
    }

    static Stream<ProblemCase> cases() throws Exception {
        return ProblemCase.all();
    }

    private static List<String> problems(ConfigReader.Result result) {
        return result instanceof ConfigReader.Invalid invalid
                ? invalid.problems().stream()
                        .map(problem -> KEY_LIST.matcher(problem.toString()).replaceAll("$1..."))
                        .toList()
                : List.of("valid");
    }
}
