package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StrictHostIT {
    @ParameterizedTest
    @CsvSource({"false, 200", "true, 400"})
    void onlyAStrictListenerRefusesARequestWithTwoHosts(boolean strict, int status) throws Exception {
        String file = """
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, strict-host: %s, respond: { body: ok } }
                """;
        try (TestNode node = TestNode.start(file.formatted(strict))) {
            assertThat(status(node, "http://a:81/", "A:81")).isEqualTo(200);
            assertThat(status(node, "http://a/", "b")).isEqualTo(status);
            assertThat(status(node, "http://a:81/", "a")).isEqualTo(status);
            assertThat(status(node, "/", "b")).isEqualTo(200);
        }
    }

    private static int status(TestNode node, String target, String host) throws IOException {
        return node.exchange("GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n")
                .status();
    }
}
