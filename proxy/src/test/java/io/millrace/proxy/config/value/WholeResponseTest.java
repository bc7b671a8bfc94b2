package io.millrace.proxy.config.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WholeResponseTest {
    @Test
    void readsBackWhatWasWrittenWithoutTheFraming() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            String end = random.nextBoolean() ? "\r\n" : "\n";
            int status = 200 + random.nextInt(400);
            List<Map.Entry<String, String>> headers = random.ints(random.nextInt(4))
                    .mapToObj(number -> Map.entry("X" + number, "a: " + number))
                    .toList();
            String head =
                    "HTTP/1.0 " + status + " Text" + end + (random.nextBoolean() ? "Content-Length: 99" + end : "")
                            + headers.stream()
                                    .map(each -> each.getKey() + ": " + each.getValue() + end)
                                    .collect(Collectors.joining())
                            + end;
            assertThat(WholeResponse.parse(head + (end + "A: b" + end).repeat(random.nextInt(3))))
                    .as("seed %d", seed)
                    .isEqualTo(new WholeResponse(status, headers, head.length()));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1 101\n\n", "HTTP/1.1 503\n<p>no empty line", "HTTP/1.1 503\nA: \0b\n\n"})
    void refusesAnInvalidHead(String text) {
        assertThatThrownBy(() -> WholeResponse.parse(text)).hasMessageContaining("expected:");
    }
}
