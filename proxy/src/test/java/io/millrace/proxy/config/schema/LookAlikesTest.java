package io.millrace.proxy.config.schema;

import static io.millrace.proxy.config.Samples.file;
import static io.millrace.proxy.config.Samples.problems;
import static io.millrace.proxy.config.Samples.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Samples.Place;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A configuration that was pasted from a web page or a chat is never misread in silence. */
@NullMarked
final class LookAlikesTest {

    private static String withHeader(String value) {
        return """
                pools: { name: p, endpoints: a:1 }
                listeners:
                  - name: l
                    bind: 80
                    protocol: http
                    routes:
                      - { pool: p, request-headers: { set: { A: %s } } }
                """.formatted(value);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', ignoreLeadingAndTrailingWhitespace = false, textBlock = """
            “hunter2”|left double quotation mark U+201C (expected: a straight quote)
            ‘hunter2’|left single quotation mark U+2018
            hunter2\u00a0|no-break space U+00A0
            hunter2\u200b|zero width space U+200B
            hunter2 \u00a0a|no-break space U+00A0
            hunter2é\u00a0|no-break space U+00A0
            hunter2–a|en dash U+2013 (expected: a hyphen)
            """)
    void freeTextGetsAWarningUnlessItIsQuoted(String value, String warning) {
        assertThat(warnings(withHeader(value)))
                .singleElement()
                .asString()
                .contains("request-headers.set.A: " + warning)
                .doesNotContain("hunter2");
        assertThat(warnings(withHeader("'" + value + "'"))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "We’re back soon",
                "Sorry – try “later”",
                "Büro",
                "Accès refusé\u00a0; «\u00a0privé\u00a0»",
                "Erreur\u202f!",
                "维护中——请稍后",
                "メンテナンス\u3000実施中",
                "می\u200cشود"
            })
    void proseGetsNoWarning(String value) {
        assertThat(warnings(withHeader(value))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bind: “:80”            | left double quotation mark U+201C (expected: a straight quote)
            bind: [ “:${P:-80}” ]  | left double quotation mark U+201C (expected: a straight quote)
            bind: ":9000–9010"     | en dash U+2013 (expected: a hyphen)
            max\u2011connections: 5 | non-breaking hyphen U+2011 (expected: a hyphen)
            """)
    void aRefusalNamesTheCharacter(String written, String cause) {
        assertThat(problems(file(Place.LISTENER, written), Map.of()))
                .singleElement()
                .asString()
                .endsWith(cause);
    }

    @Test
    void aSyntaxErrorNamesTheCharacterOnlyIfThatCausesIt() {
        assertThat(problems("listeners:\n  – name: web\n    bind: 80\n", Map.of()))
                .containsExactly("t.yaml:2:3: en dash U+2013 (expected: a hyphen)");
        assertThat(problems("x-a: b – c\nlisteners: [\n", Map.of()))
                .singleElement()
                .asString()
                .contains("not YAML");
    }

    @Test
    void proseElsewhereIsNotBlamedForASyntaxError() {
        String prose = "x-a: We’re back\nx-b: 1\n";

        assertThat(problems(prose + "listeners:\n  – name: web\n    bind: 80\n", Map.of()))
                .containsExactly("t.yaml:4:3: en dash U+2013 (expected: a hyphen)");
        assertThat(problems(prose + "x-c: \"text”\n", Map.of()))
                .singleElement()
                .asString()
                .contains("not YAML");
    }

    @Test
    void aBadSelectionGetsAHint() {
        assertThat(problems("```yaml\nadmin: {}\n```\n", Map.of()).getFirst()).contains("which is Markdown");
        assertThat(problems("admin: {}\n    listeners: []\n", Map.of()).getFirst())
                .contains("t.yaml:2:", "not indented like");
    }
}
