package io.millrace.proxy.config.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Refused;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class LogFormatTest {

    @Test
    void aPatternIsItsPieces() {
        assertThat(LogFormat.of("%{client} 100%% [%{header.X-Id}]", Protocol.HTTP))
                .isEqualTo(new LogFormat(
                        false,
                        List.of(
                                new LogPart.Known(LogField.CLIENT),
                                new LogPart.Literal(" 100% ["),
                                new LogPart.RequestField("x-id"),
                                new LogPart.Literal("]"))));
    }

    @ParameterizedTest
    @EnumSource(LogField.class)
    void everyFactHasItsName(LogField field) {
        assertThat(LogFormat.of("%{" + field.word() + "}", Protocol.HTTP).parts())
                .containsExactly(new LogPart.Known(field));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "jsn|not a format \"jsn\" (expected: json, clf, haproxy, or a pattern such as '%{client} %{request} %{status}')",
                "%d|a single % \"%d\" (expected: %{name}, or %% for the sign)",
                "%{client|a single % \"%{client\" (expected: %{name}, or %% for the sign)",
                "%{clint}|\"%{clint}\" is not known in \"%{clint}\" (expected: %{client})",
                "%{header.}|\"%{header.}\" names no field \"%{header.}\" (expected: %{header.name}, such as %{header.user-agent})",
                "%{header.a b}|\"%{header.a b}\" names no field \"%{header.a b}\" (expected: %{header.name}, such as %{header.user-agent})"
            })
    void whatIsNoPatternIsRefusedWithWhatWouldBe(String text, String message) {
        assertThatThrownBy(() -> LogFormat.checked(text))
                .isInstanceOfSatisfying(
                        Refused.class,
                        refused -> assertThat(refused.message(text)).isEqualTo(message));
    }
}
