package io.millrace.proxy.feature.policy.cors;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which route responds to a preflight. Each route's status identifies it. */
final class PreflightRoutesIT {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # the route with cors               | an earlier route | catch-all | method | headers  | status
            method: [ GET, PUT ]                | path: /other     | false     | PUT    | ''       | 204
            method: [ GET, PUT ]                | path: /other     | false     | DELETE | ''       | 404
            method: PUT                         | path: /other     | true      | PUT    | ''       | 204
            method: PUT                         | method: OPTIONS  | true      | PUT    | ''       | 201
            method: PUT                         | method: DELETE   | true      | DELETE | ''       | 202
            method: PUT                         | method: DELETE   | false     | DELETE | ''       | 404
            headers: { X-V: { present: true } } | path: /other     | true      | GET    | a, x-v   | 204
            headers: { X-V: two }               | path: /other     | false     | GET    | x-v      | 204
            headers: { X-V: two }               | path: /other     | false     | GET    | x-w      | 404
            headers: { X-V: two }               | path: /other     | true      | GET    | x-v      | 204
            headers: { X-V: two }               | path: /other     | true      | DELETE | x-v      | 202
            headers: { X-V: two }               | headers: {X-V: a}| true      | GET    | x-v      | 204
            """)
    void aPreflightGetsTheCorsOfTheAnnouncedRequestAndNeverItsAction(
            String match, String earlier, boolean catchAll, String method, String headers, int status)
            throws Exception {
        try (TestNode node =
                TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - { match: { %s }, respond: { status: 201 } }
                      - { match: { %s }, respond: { status: 200 }, cors: { origins: "*", methods: PUT, headers: "*" } }
                      %s
                """.formatted(earlier, match, catchAll ? "- { respond: { status: 202 } }" : ""))) {
            String request = "OPTIONS / HTTP/1.1\r\nHost: a\r\nAccess-Control-Request-Method: " + method
                    + "\r\nAccess-Control-Request-Headers: " + headers + "\r\n";
            assertThat(node.exchange(request + "Origin: https://b\r\n\r\n").status())
                    .isEqualTo(status);
            for (String noPreflight : List.of("", "Origin:\r\n", "Origin: https://b\r\nConnection: origin\r\n")) {
                assertThat(node.exchange(request + noPreflight + "\r\n").status())
                        .isNotIn(200, 204);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://a", "https://b", "https://all"})
    void amongSeveralPossibleRoutesOneThatPermitsTheRequestResponds(String origin) throws Exception {
        try (TestNode node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    cors: { origins: "https://all", headers: T }
                    routes:
                      - { match: { headers: { T: a } }, respond: { status: 200 }, cors: { origins: "https://a", headers: T } }
                      - { match: { headers: { T: b } }, respond: { status: 200 }, cors: { origins: "https://b", headers: T } }
                      - { match: { method: POST }, respond: { status: 200 }, access: { allow: [ 192.0.2.1 ] } }
                      - { respond: { status: 200 } }
                """)) {
            WireResponse response =
                    node.exchange("OPTIONS / HTTP/1.1\r\nHost: a\r\nAccess-Control-Request-Method: POST\r\n"
                            + "Access-Control-Request-Headers: t\r\nOrigin: " + origin + "\r\n\r\n");
            assertThat(response.status()).isEqualTo(204);
            assertThat(response.fields().one("Access-Control-Allow-Origin")).isEqualTo(origin);
        }
    }
}
