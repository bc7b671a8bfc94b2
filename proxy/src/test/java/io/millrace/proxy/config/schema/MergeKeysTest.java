package io.millrace.proxy.config.schema;

import static io.millrace.proxy.config.ConfigReaderTest.invalid;
import static io.millrace.proxy.config.ConfigReaderTest.valid;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Samples;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** YAML merge keys, and the top-level {@code x-} keys that hold their anchors. */
final class MergeKeysTest {
    private static final String HEAD = """
            x-a: &a { connect: 1s, response-head: 1s }
            x-b: &b { connect: 2s, stream-idle: 2s }
            x-c: &c { <<: *a, response-head: 3s }
            listeners: [ { name: l, bind: 127.0.0.1:80, protocol: http, pool: p } ]
            """;

    private static String withTimeouts(String timeouts) {
        return HEAD + "pools: [ { name: p, endpoints: [ a:80 ], timeouts: " + timeouts + " } ]\n";
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            { <<: *a }                  | { connect: 1s, response-head: 1s }
            { <<: *a, connect: 5s }     | { connect: 5s, response-head: 1s }
            { connect: 5s, <<: *a }     | { connect: 5s, response-head: 1s }
            { <<: [ *a, *b ] }          | { connect: 1s, response-head: 1s, stream-idle: 2s }
            { <<: [ *b, *a ] }          | { connect: 2s, response-head: 1s, stream-idle: 2s }
            { <<: *c }                  | { connect: 1s, response-head: 3s }
            { <<: { connect: 4s } }     | { connect: 4s }
            { !!merge <<: *a }          | { connect: 1s, response-head: 1s }
            """)
    void mergeWithOwnKeysFirstThenEarlierSources(String written, String clean) {
        assertThat(valid(withTimeouts(written))).isEqualTo(valid(withTimeouts(clean)));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            { <<: *a, <<: *b }                   | once, with a list
            &self { <<: *self }                  | cannot merge a mapping into itself
            { <<: [ [ *a ] ] }                   | cannot merge: wrong type, a list
            { <<: { connect: 1s, connect: 2s } } | duplicate key "connect"
            { "<<": *a }                         | unknown key "<<"
            { x-note: 1 }                        | unknown key "x-note"
            """)
    void refuse(String written, String message) {
        assertThat(invalid(withTimeouts(written))).singleElement().asString().contains(message);
    }

    @Test
    void reportAMergedValueWhereItIsWritten() {
        assertThat(invalid(withTimeouts("{ <<: *b }").replace("stream-idle: 2s", "stream-idle: soon")))
                .singleElement()
                .asString()
                .startsWith("t.yaml:2:37: pools[0].timeouts.stream-idle: not a duration");
    }

    @Test
    void doNotFollowAliasesThatExplodeUnderAnExtensionKey() {
        String laughs = IntStream.range(1, 3000)
                .mapToObj(i -> "x-%d: &m%d { <<: [ *m%d, *m%3$d ], k: [ *m%3$d, *m%3$d ] }\n".formatted(i, i, i - 1))
                .collect(Collectors.joining("", "x-0: &m0 { k: lol }\n", ""));

        assertThat(Samples.valid(laughs + withTimeouts("{}"), Map.of()).text().withoutSecrets())
                .containsOnlyKeys("listeners", "pools");
    }

    @Test
    void stopAtTheLimitOfMergedValues() {
        String growing = IntStream.range(1, 10_000)
                .mapToObj(i -> "x-%d: &m%d { <<: *m%d, k%1$d: 1 }\n".formatted(i, i, i - 1))
                .collect(Collectors.joining("", "x-0: &m0 {}\n", ""));

        assertThat(invalid(growing + withTimeouts("{}")))
                .singleElement()
                .asString()
                .endsWith("too many values once merge keys are followed (expected: at most 150000)");
    }
}
