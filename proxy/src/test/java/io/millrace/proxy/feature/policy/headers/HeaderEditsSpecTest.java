package io.millrace.proxy.feature.policy.headers;

import io.millrace.proxy.config.RouteActionsConfigTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of header edits. */
final class HeaderEditsSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            pool: p, request-headers: { set: { Content-Length: 1 } }      | framing or hop-by-hop header
            pool: p, response-headers: { remove: [ connection ] }         | framing or hop-by-hop header
            pool: p, request-headers: { add: { Host: a } }                | cannot add or remove
            pool: p, request-headers: { set: { "A b": c } }               | not valid
            pool: p, request-headers: { set: { A: "b\\r\\nC: d" } }       | not valid
            pool: p, request-headers: { set: { A: b, a: c } }             | duplicate header
            pool: p, request-headers: { set: { A: "%{clinet}" } }         | %{client}
            pool: p, request-headers: { set: { A: "%{status}" } }         | known only in response-headers
            pool: p, response-headers: { set: { A: "%{bytes_out}" } }     | known only in the access log
            pool: p, request-headers: { remove: [ "*" ] }                 | not valid
            pool: p, request-headers: { status: 200, remove: A }          | unknown key "status"
            pool: p, response-headers: { status: 399-200, remove: A }     | not a status
            pool: p, response-headers: [ { status: 200 }, { remove: A } ] | status without edits
            pool: p, response-headers: [ remove ]                         | wrong type
            pool: p, response-headers: { sett: { A: b } }                 | did you mean "set"
            pool: p, request-headers: { remove-regex: [ "(" ] }           | missing closing
            pool: p, request-headers: { replace: [ { name: A, regex: a } ] }                  | "to"
            pool: p, request-headers: { replace: [ { name: A, regex: a, to: $1 } ] }          | unknown group $1
            pool: p, request-headers: { replace: [ { name: A, regex: a, to: "b\\nC: d" } ] }  | not valid
            pool: p, request-headers: { replace: [ { name: Client-Cert, regex: a, to: b } ] } | writes Client-Cert
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
