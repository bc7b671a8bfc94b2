package io.millrace.proxy.feature.policy.headers;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Header edits by regular expression on a running node. */
final class HeaderPatternsIT {

    private static final String CONFIG = """
            listeners:
              - name: web
                bind: 127.0.0.1:0
                protocol: http
                pool: app
                request-headers:
                  - remove-regex: [ -role$, ^ho, forwarded-for ]
                    replace:
                      - { name: Host, regex: '^www\\.', to: "" }
                      - { name: X-A, regex: (x)?b, to: "$1$$1$0%{header.X-B}" }
                      - { name: X-Long, regex: .+, to: $0$0$0$0$0$0$0$0$0 }
                  - replace:
                      - { name: X-A, regex: ^a, to: z }
                      - { name: X-Long, regex: .+, to: $0$0$0$0$0$0$0$0$0 }
                response-headers:
                  replace:
                    - { name: Location, regex: "^http://inner/", to: "https://%{host}/" }
                    - { name: location, regex: ^http, to: never }
                    - { name: Set-Cookie, regex: Path=/(\\w+), to: Path=/app/$1 }
                    - { name: Set-Cookie, regex: ^debug=.*, to: "" }
            pools:
              - { name: app, endpoints: [ "BACKEND" ] }
            """;

    @Test
    void eachResponseLineGetsItsFirstMatchingRuleAndKeepsItsOrder() throws Exception {
        String response = Answers.ok("ok", """
                Location: http://inner/in\r
                Set-Cookie: a=1; Path=/x; Secure\r
                Set-Cookie: debug=1\r
                Set-Cookie: b=2\r
                """);
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> response));
                TestNode node = TestNode.start(CONFIG.replace("BACKEND", backend.address()))) {
            var headers =
                    node.exchange("GET / HTTP/1.1\r\nHost: www.shop\r\n\r\n").fields();
            assertThat(headers.all("Location")).containsExactly("https://www.shop/in");
            assertThat(headers.all("Set-Cookie")).containsExactly("a=1; Path=/app/x; Secure", "b=2");
        }
    }

    @Test
    void requestMappingsApplyInTurn() throws Exception {
        BackendScript echo = BackendScript.http(request -> Answers.ok(
                "ok",
                "Seen: "
                        + Stream.of("Host", "X-A", "X-Inner-Role", "X-Forwarded-For", "X-Long")
                                .map(request.fields()::all)
                                .toList()
                        + "\r\n"));
        try (RecordingBackend backend = RecordingBackend.start(echo);
                TestNode node = TestNode.start(CONFIG.replace("BACKEND", backend.address()))) {
            var headers = node.exchange("GET / HTTP/1.1\r\nHost: www.shop\r\nX-A: abb\r\nX-B: $0\r\n"
                            + "X-Inner-Role: root\r\nX-Long: " + "x".repeat(1000) + "\r\n\r\n")
                    .fields();
            assertThat(headers.all("Seen")).containsExactly("[[shop], [z$1b$0b], [], [], []]");
        }
    }

    @Test
    void onlyHostLowerChangesTheCaseOfTheHost() throws Exception {
        try (TestNode site = TestNode.start("""
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, respond: { status: 200, body: "%{host} %{host_lower}" } } ]
                """)) {
            assertThat(site.exchange("GET / HTTP/1.1\r\nHost: NEWS.test.:80\r\n\r\n")
                            .text())
                    .isEqualTo("NEWS.test. news.test");
        }
    }
}
