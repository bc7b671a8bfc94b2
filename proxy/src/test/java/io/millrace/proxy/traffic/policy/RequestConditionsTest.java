package io.millrace.proxy.traffic.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.RouteOrder;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.route.RouteRequest;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each key of {@code match}, with a request that meets it and one that nearly does. */
final class RequestConditionsTest {
    private static MatchConfig match(String keys) {
        String yaml = """
                listeners:
                  - { name: l, bind: 80, protocol: http, route-order: file, path-form: decoded,
                      routes: [ { match: { %s }, respond: { status: 200 } } ] }
                """.formatted(keys);
        return Samples.valid(yaml, Map.of())
                .config()
                .listeners()
                .get(0)
                .routes()
                .get(0)
                .match();
    }

    /** A tilde separates the request line and the headers. The client is 192.0.2.1. */
    private static RouteRequest request(String text) {
        String[] lines = text.split("~", -1);
        RouteRequest request = new RouteRequest() {
            @Override
            public byte[] source() {
                return Cidr.parse("192.0.2.1").network().getAddress();
            }
        };
        request.set(RequestHeads.of(lines[0], "a", Arrays.copyOfRange(lines, 1, lines.length)));
        request.lookAt(PathView.DECODED);
        return request;
    }

    private static boolean meets(MatchConfig match, String request) {
        return RequestConditions.of(match, RouteOrder.FILE, file -> () -> file.endsWith("present"))
                .test(request(request));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            method: POST, path: /a | post /a | GET /a
            path: /a/ | GET /a | GET /ab
            path: /a | GET /a/b | GET /ab
            path: =/a | GET /%61 | GET /a/b
            path-prefix: /a | GET /ab | GET /b/a
            path-suffix: .a | GET /b.a | GET /b.ab
            path-regex: [ x$, b$ ] | GET /b%0A | GET /bc%0A
            host-regex: ^b$ | GET http://B./ | GET /
            not: { host: b, method: GET } | GET / | GET http://b/
            not: { host: b, method: GET } | PUT http://b/ | GET http://b/
            headers: { X: b } | GET /~X: a~X: b | GET /~X: B~Y: b
            headers: { X: { present: false } } | GET / | GET /~X:
            headers: { X: { regex: ^b$ } } | GET /~X: b | GET /~X: bc
            headers: { Upgrade: websocket } | GET /~Upgrade: WebSocket | GET /
            headers: { Host: a } | GET http://a/ | GET http://b/
            headers: { X: { equals: b, items: true } } | GET /~X: a, ,\tb ,c | GET /~X: "a,b,c"
            headers: { X: { equals: b, items: true } } | GET /~X: "a",b | GET /~X: "\\",b,"
            headers: { X: { regex: ^$, items: true } } | GET /~X: a, | GET /~X: a,b
            query: { q: b } | GET /?q=a&q=%62 | GET /?q=a
            query: { q: { present: false } } | GET /?r | GET /?q
            raw: { query: a } | GET /?a | GET /?%61
            raw: { query: { present: true } } | GET /?a | GET /?
            raw: { target: "/?a" } | GET http://a?a | GET /b?a
            """)
    void separatesTwoRequests(String keys, String meeting, String other) {
        MatchConfig match = match(keys);

        assertThat(meets(match, meeting)).isTrue();
        assertThat(meets(match, other)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"scheme, http, https", "source, 192.0.2.0/24, 192.0.2.2", "file-exists, /present, /absent"})
    void testsWhatIsOutsideTheRequest(String key, String met, String other) {
        assertThat(meets(match(key + ": " + met), "GET /")).isTrue();
        assertThat(meets(match(key + ": " + other), "GET /")).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"/me, true", "/other, false", "/me;a, true", "/x%5C..%5Cme, true", "/%00, true"})
    void anAmbiguousPathMeetsAPolicysCondition(String path, boolean expected) {
        Request.Owner owner = (Request.Owner) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Request.Owner.class},
                (proxy, method, arguments) -> request("GET " + path));

        assertThat(RequestConditions.anyOf(List.of(match("path: /me")), FilePresence.BLOCKING)
                        .test(new Request(null, owner)))
                .isEqualTo(expected);
    }
}
