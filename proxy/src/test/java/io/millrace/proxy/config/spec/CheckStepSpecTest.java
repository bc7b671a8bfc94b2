package io.millrace.proxy.config.spec;

import static io.millrace.proxy.config.Samples.problems;
import static io.millrace.proxy.config.Samples.valid;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Probe.Step;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckStepSpecTest {

    private static String file(String type, String steps) {
        return """
                listeners: [ { name: db, bind: ":6379", protocol: tcp, pool: p } ]
                pools: [ { name: p, endpoints: [ 10.0.0.1:6379 ], health-check: { type: %s, steps: [ %s ] } } ]
                """.formatted(type, steps);
    }

    private static Probe.Steps probe(String type, String steps) {
        return (Probe.Steps) valid(file(type, steps), Map.of())
                .config()
                .pools()
                .get(0)
                .healthCheck()
                .probe();
    }

    @Test
    void readsEveryFormAsBytes() {
        String steps = """
                { expect: 220 }, { send: "a\\r\\n", expect: 'é\\r\\n\\\\' }, { send-hex: 0010, expect-hex: "0A ff" },
                  { expect-regex: '^\\+é' }""";
        assertThat(probe("tcp", steps))
                .isEqualTo(new Probe.Steps(
                        null,
                        List.of(
                                new Step("", "220", false),
                                new Step("a\r\n", "\u00c3\u00a9\r\n\\", false),
                                new Step("\0\u0010", "\n\u00ff", false),
                                new Step("", "^\\+\u00c3\u00a9", true))));
        assertThat(probe("tls", steps).trust()).isNotNull();
    }

    @Test
    void anyBytesSurviveEscapesAndHex() {
        for (int seed = 0; seed < 30; seed++) {
            byte[] bytes = new byte[1 + seed];
            new Random(seed).nextBytes(bytes);
            String steps = "{ send: '%s', expect-hex: '%s' }"
                    .formatted(
                            HexFormat.of().withPrefix("\\x").formatHex(bytes),
                            HexFormat.of().formatHex(bytes));
            String text = new String(bytes, ISO_8859_1);
            assertThat(probe("tcp", steps).steps()).as("seed %d", seed).containsExactly(new Step(text, text, false));
        }
    }

    @Test
    void aPasswordComesFromTheEnvironmentAndTheLineKeepsItsEnd() {
        var read =
                valid(file("tcp", "{ send: \" AUTH ${PW}\\r\\n\" }, { send: '\\x24{PW}' }"), Map.of("PW", "hunter2\n"));
        assertThat(((Probe.Steps) read.config().pools().get(0).healthCheck().probe()).steps())
                .map(Step::send)
                .containsExactly(" AUTH hunter2\r\n", "${PW}");
        assertThat(read.text().withoutSecrets().toString()).doesNotContain("hunter2");
    }

    @Test
    void theAdminViewHidesWhatIsSent() {
        var read = valid(file("tcp", "{ send: AUTH hunter2, expect: PONG }, { send-hex: c0ffee }"), Map.of());
        assertThat(read.text().withoutSecrets().toString()).contains("PONG").doesNotContain("hunter2", "c0ffee");
        assertThat(read.config().pools().toString()).doesNotContain("hunter2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            tcp  | { send: 'hunter2\\q' }             | steps[0].send: unknown escape
            tcp  | { send: 'hunter2\\' }              | steps[0].send: unknown escape
            tcp  | { send: 'hunter2 ${UNSET}' }       | environment variable UNSET is not set
            tcp  | { send-hex: hunter2 }              | steps[0].send-hex: not valid
            tcp  | { expect-hex: abc }                | steps[0].expect-hex: not valid
            tcp  | { expect-hex: ' ' }                | steps[0].expect-hex: empty
            tcp  | { expect: '' }                     | steps[0].expect: empty
            tcp  | { expect-regex: '(' }              | Unclosed group
            tcp  | { expect: a }, {}                  | steps[1]: empty step
            tcp  | send AUTH hunter2                  | steps[0]: wrong type, text (
            tcp  | { send: hunter2, send-hex: 00 }    | send and send-hex in one step
            tcp  | { expect: a, expect-regex: b }     | expect and expect-regex in one step
            tcp  | ``                                 | steps: empty list
            http | { send: hunter2 }                  | steps is for tcp and tls checks
            """)
    void refusesAMistakeWithoutQuotingWhatIsSent(String type, String steps, String problem) {
        assertThat(problems(file(type, steps), Map.of()))
                .singleElement()
                .asString()
                .contains(problem)
                .doesNotContain("hunter2");
    }
}
