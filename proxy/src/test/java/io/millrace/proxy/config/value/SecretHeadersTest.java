package io.millrace.proxy.config.value;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ConfigReaderTest;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecretHeadersTest {

    @Test
    void aFileMayHaveCommentsAndBothForms() {
        assertThat(SecretHeaders.ofFile("# note\r\nAuthorization: Basic a+b%==\r\n\r\nx-a = 1:+%2C , x-b=2,\n")
                        .byName())
                .isEqualTo(Map.of("authorization", "Basic a+b%==", "x-a", "1:+,", "x-b", "2"));
    }

    @Test
    void anyPrintableValueSurvivesBothForms() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            String value = random.ints(random.nextInt(30), ' ', 0x7f)
                    .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                    .insert(0, 'a')
                    .append('z')
                    .toString();
            String encoded = URLEncoder.encode(value, UTF_8).replace("+", "%20");
            assertThat(SecretHeaders.ofList("key=" + encoded))
                    .as("seed %d", seed)
                    .isEqualTo(SecretHeaders.ofFile("Key: " + value))
                    .isEqualTo(new SecretHeaders(Map.of("key", value)));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "s3cret",
                "s3cret==",
                "Bearer s3cret: x",
                "a=s3cret%0D%0Ab:c",
                "a=s3cret%zz",
                "a: s3creté",
                "Host: s3cret",
                "a: s3cret\nA: s3cret"
            })
    void badInputIsRefusedWithoutBeingQuoted(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> SecretHeaders.ofFile(text))
                .withMessageContaining("expected")
                .withMessageNotContaining("s3cret");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            on: failover, webhook: "http://a/", headers-file: missing       | missing: no such file
            on: failover, webhook: "http://a/", headers-file: .             | not a regular file
            on: failover, webhook: "http://a/", headers-file: token         | token: line 1: not a header
            on: failover, webhook: "http://a/", signing-secret-file: token  | expected: format: dingtalk
            on: failover, command: /bin/sh, format: slack                   | format without webhook
            on: pool-back, webhook: "http://a/", format: alertmanager       | none of these events raises an alert
            """)
    void mistakesInAnAlarmAreReported(String keys, String problem, @TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("token"), "s3cret\n");
        String yaml = """
                listeners: [ { name: web, bind: 127.0.0.1:8080, protocol: http, pool: web } ]
                pools: [ { name: web, zones: [ { name: a, endpoints: [ 127.0.0.1:80 ] } ] } ]
                alarms: [ { name: a, %s } ]
                """.formatted(keys);
        assertThat(ConfigReaderTest.lines(
                        ConfigReader.read(directory.resolve("lb.yaml").toString(), yaml)))
                .singleElement()
                .asString()
                .contains(problem)
                .doesNotContain("s3cret");
    }
}
