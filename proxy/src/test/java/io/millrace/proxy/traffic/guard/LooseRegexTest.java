package io.millrace.proxy.traffic.guard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class LooseRegexTest {

    @Test
    void missesNoPathOfTheWrittenExpression() {
        List<String> tokens = List.of(
                "a",
                "a",
                "B",
                "/",
                "/",
                ".",
                "\\.",
                "[.]",
                "[a-b]",
                "[^a]",
                "[]a]",
                "[A-Z]",
                "\\x61",
                "\\141",
                "\\pL",
                "\\p{Lu}",
                "\\w",
                "\\b",
                "\\Qa/\\E",
                "\\Q\\E",
                "(",
                "(?:",
                "(?i)",
                ")",
                ")",
                "|",
                "?",
                "*",
                "+",
                "{0,2}",
                "{02}",
                "^",
                "$");
        int found = 0;
        for (int seed = 0; seed < 3000; seed++) {
            Random random = new Random(seed);
            String text = text(random, tokens, 6);
            Pattern written;
            try {
                written = Pattern.compile(text);
            } catch (PatternSyntaxException invalid) {
                continue;
            }
            LooseRegex loose = new LooseRegex(written);
            for (int i = 0; i < 20; i++) {
                String path = "/" + text(random, List.of("a", "a", "B", "b", "/", ".", "]", "{02}"), 4);
                if (written.matcher(path).find()) {
                    assertThat(loose.isFound(LoosePath.lookingAt(path)))
                            .as("seed %d: %s in %s", seed, text, path)
                            .isTrue();
                    found++;
                }
            }
        }
        assertThat(found).isGreaterThan(1000);
    }

    private static String text(Random random, List<String> pieces, int most) {
        return random.ints(1 + random.nextInt(most), 0, pieces.size())
                .mapToObj(pieces::get)
                .collect(Collectors.joining());
    }
}
