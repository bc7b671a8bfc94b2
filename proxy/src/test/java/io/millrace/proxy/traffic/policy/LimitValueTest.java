package io.millrace.proxy.traffic.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.policy.LimitKey.By;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LimitValueTest {

    /** {@code text} is a query, or header lines with a bar between them. */
    private static long key(By by, String text) {
        return new LimitValue(by, "a-b")
                .of(
                        by == By.QUERY
                                ? RequestHeads.of("GET /?" + text, "h")
                                : RequestHeads.of("GET /", "h", text.split("\\|")));
    }

    @ParameterizedTest
    @CsvSource({
        "QUERY, a-b=v, x=1&a%2db=%76&",
        "HEADER, a-b: v, X: 1|A-B:  v",
        "COOKIE, Cookie: a-b=v, Cookie: x=1|Cookie: y; a-b = \"%76\" ;"
    })
    void spellingsOfAValueShareAKey(By by, String plain, String other) {
        assertThat(key(by, other)).isEqualTo(key(by, plain)).isNotEqualTo(LimitValue.NONE);
        assertThat(key(by, plain + "w")).isNotEqualTo(key(by, plain));
    }

    @ParameterizedTest
    @CsvSource({
        "QUERY, xa-b=v",
        "QUERY, a-b=",
        "QUERY, a-b=v&a-b=w",
        "HEADER, a-b: v|a-b: w",
        "HEADER, a.b: v",
        "HEADER, a-b: v|Connection: a-b",
        "COOKIE, Cookie: a-b",
        "COOKIE, Cookie: a-b=v|Cookie: a-b=w"
    })
    void aMissingEmptyOrRepeatedValueIsNoKey(By by, String text) {
        assertThat(key(by, text)).isEqualTo(LimitValue.NONE);
    }

    @Test
    void otherParametersAndCookiesDoNotChangeTheKey() {
        Random random = new Random(23);
        String alphabet = "ab%2=&;\"+";
        for (int round = 0; round < 1000; round++) {
            StringBuilder noise = new StringBuilder();
            random.ints(random.nextInt(12), 0, alphabet.length()).forEach(i -> noise.append(alphabet.charAt(i)));

            assertThat(key(By.QUERY, noise + "&a-b=v&" + noise)).isEqualTo(key(By.QUERY, "a-b=v"));
            assertThat(key(By.COOKIE, "Cookie: " + noise + ";a-b=v;" + noise))
                    .isEqualTo(key(By.COOKIE, "Cookie: a-b=v"));
        }
    }
}
