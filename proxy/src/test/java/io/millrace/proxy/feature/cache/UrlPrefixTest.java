package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UrlPrefixTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            https://example.com/a/     | example.com/a/b?c      | example.com/a
            HTTP://Example.COM         | EXAMPLE.com:8080/      | example.com.evil/
            example.com/a              | example.com./ab        | example.com/A
            example.com*               | example.com/x          | example.community/x
            example.com?q=1            | example.com/?q=12      | example.com/a?q=1
            /a/*                       | /a/b                   | example.com/b/a/
            https://example.com:443/a  | example.com:8443/a     | www.example.com/a
            http://example.com:8080/a  | example.com:8080/a     | example.com:80801/a
            example.com:8080           | example.com:8080/      | example.com/
            example.com:443            | example.com/           | example.com:8443/
            http://[::1]:81/           | [::1]:81/a             | [::1]:82/a
            /café                      | a/caf%c3%A9s           | a/cafe
            /caf%c3%a9                 | a/cafÃ©                | a/CAF%C3%A9
            """)
    void matchesByHostPortAndPath(String prefix, String matching, String other) {
        assertThat(UrlPrefix.parse(prefix)).accepts(matching).rejects(other);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "*",
                "*.example.com",
                "/a/*.css",
                "/a b",
                "/a\n",
                "/a#b",
                "ftp://a/",
                "https://",
                "http:///a",
                "ann@a/",
                "a:0",
                "a:65536",
                "a:b/",
                "bücher.example",
                "?q"
            })
    void refusesWhatIsNoPrefix(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> UrlPrefix.parse(text))
                .withMessageContaining("(expected: ");
    }

    @Test
    void refusesWhatDoesNotFitARecordOnceEncoded() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> UrlPrefix.parse("/" + "é".repeat(200)))
                .withMessageContaining("too long");
    }

    @Test
    void otherNodesReadAPrefixAsItsWriterDid() {
        List<String> parts =
                List.of("http://", "https://", "a", "B", ".", "/", ":", "80", "443", "%", "é", "?", "*", "[::1]");
        Random random = new Random(35);
        List<UrlPrefix> accepted = new ArrayList<>();
        for (int run = 0; run < 5_000; run++) {
            String text = random.ints(1 + random.nextInt(6), 0, parts.size())
                    .mapToObj(parts::get)
                    .collect(Collectors.joining());
            try {
                accepted.add(UrlPrefix.parse(text));
            } catch (IllegalArgumentException refused) {
                assertThat(refused).as(text).hasMessageStartingWith("the prefix ");
            }
        }
        assertThat(accepted).hasSizeGreaterThan(300).allSatisfy(prefix -> {
            assertThat(UrlPrefix.parse(prefix.toString())).isEqualTo(prefix);
            assertThat(prefix).accepts(prefix + "z");
        });
    }
}
