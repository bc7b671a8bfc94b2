package io.millrace.proxy.backend.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SecretsTest {
    private static final String SECRET = "s3cret-".repeat(5);

    private static String lines(int count) {
        return IntStream.range(0, count).mapToObj(i -> SECRET + i).collect(Collectors.joining("\r\n"));
    }

    @Test
    void linesAreSecretsButForEmptyOnesAndRemarks() {
        assertThat(Secrets.of("# both nodes\n\n  " + SECRET + "  \n").count()).isEqualTo(1);
        assertThat(Secrets.of(lines(8)).count()).isEqualTo(8);
        assertThat(Secrets.of(SECRET).code(0, "a", "b"))
                .isEqualTo(Secrets.of(" " + SECRET + "\r\n").code(0, "a", "b"));
    }

    @Test
    void whatIsTooShortTooLongOrTooManyIsRefusedWithoutTellingIt() {
        for (String text : new String[] {"", "# nothing", SECRET.substring(0, 31), "x".repeat(1025), lines(9)}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Secrets.of(text))
                    .withMessageContaining("expected")
                    .satisfies(e -> assertThat(e.getMessage()).doesNotContain("s3cret", "xxx"));
        }
    }

    @Test
    void poolAndEndpointCannotBeTakenForEachOther() {
        Secrets secrets = Secrets.of(SECRET);
        assertThat(secrets.code(0, "ab", "c")).isNotEqualTo(secrets.code(0, "a", "bc"));
        assertThat(Secrets.random().code(0, "a", "b"))
                .isNotEqualTo(Secrets.random().code(0, "a", "b"));
    }
}
