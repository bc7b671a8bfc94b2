package io.millrace.proxy.traffic.route;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The spellings of a path that routes match and backends get. */
final class PathViewTest {
    @ParameterizedTest
    @CsvSource({
        "//a/./b/../%63, /a/c",
        "/%0d%0a%20%21%7e%7f%ff, /%0D%0A%20!~%7F%FF",
        "/%22%23%25%3f{, /%22%23%25%3F%7B",
        "/{a}, /{a}",
        "/a/.., /",
        "/a/../..,",
        "/../a/b,",
        "/a%00,"
    })
    void aDecodedPathIsEncodedAgainOrRefused(String path, String expected) {
        assertThat(PathView.reencoded(path)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"RAW, /%61%3a", "NORMALIZED, /a%3A", "DECODED, /a:"})
    void aConfiguredTextHasTheEscapesOfItsView(PathView view, String expected) {
        assertThat(view.configured("/%61%3a")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"RAW, /a, ''", "RAW, =/a%3a, =/a%3A =/a:", "NORMALIZED, /a%3a, /a:", "NORMALIZED, /;a, ''"})
    void aliasesAreTheOtherReadingsExceptTheRoot(PathView view, String pattern, String expected) {
        assertThat(String.join(" ", view.aliases(pattern).toList())).isEqualTo(expected);
    }

    @Test
    void spellingsDecodeOnlyVisibleCharacters() {
        assertThat(PathView.spellings("/.%61%3a%20%7f"))
                .containsExactly("/.%61%3a%20%7f", "/.%61%3A%20%7F", "/.a%3A%20%7F", "/.a:%20%7F");
    }
}
