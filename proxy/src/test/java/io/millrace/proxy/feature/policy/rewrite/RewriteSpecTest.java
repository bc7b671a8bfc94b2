package io.millrace.proxy.feature.policy.rewrite;

import io.millrace.proxy.config.RouteActionsConfigTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code rewrite}. */
final class RewriteSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            redirect: { prefix: / }, rewrite: { host: a }             | rewrite has no effect on redirect
            pool: p, rewrite: {}                                      | nothing to rewrite
            pool: p, rewrite: { prefix: /a/.. }                       | dot segment
            pool: p, rewrite: { regex: a }                            | missing key "to"
            pool: p, rewrite: { regex: "(a)", to: /$2 }               | unknown group
            pool: p, rewrite: { regex: "(?=a)", to: / }               | RE2 syntax
            pool: p, match: { path-regex: a }, rewrite: { prefix: / } | matches no prefix
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
