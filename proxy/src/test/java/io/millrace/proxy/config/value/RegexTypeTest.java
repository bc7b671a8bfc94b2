package io.millrace.proxy.config.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RegexTypeTest {

    @ParameterizedTest
    @ValueSource(
            strings = {"^/v[0-9]+/", "(?i)\\.(png|jpe?g)$", "^/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/.{1,255}$"})
    void acceptsOrdinaryExpressions(String regex) {
        assertThat(RegexType.of("a regex").ofText(regex).pattern()).isEqualTo(regex);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ' ',
            value = {
                "(((a{1000}){1000}){1000}){1000} large",
                "a{1000}(?i){1000}\\Q\\E{1000} large",
                "(((a{1000})\\Q\\E{1000})\\Q\\E{1000}) large",
                "a{1,900} large",
                "(a missing",
                "a(?=b) lookaround",
                "(?i)\\x{1c80} Unicode"
            })
    void refusesExpressionsThatAreInvalidOrExpensive(String regex, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RegexType.of("a regex").ofText(regex))
                .withMessageContaining(reason);
    }
}
