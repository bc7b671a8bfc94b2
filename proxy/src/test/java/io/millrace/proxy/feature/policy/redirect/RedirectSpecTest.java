package io.millrace.proxy.feature.policy.redirect;

import io.millrace.proxy.config.RouteActionsConfigTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code redirect}. */
final class RedirectSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            redirect: { status: 301 }                            | redirect to the same URL
            redirect: { scheme: https, status: 304 }             | not a redirect status
            redirect: { location: /a, port: 1 }                  | port beside location
            redirect: { path: /a, prefix: /b }                   | path beside prefix
            redirect: { host: "%{header.to}" }                   | no other variable
            redirect: { location: "https://a.test%{header.to}" } | no variable in the host
            redirect: { location: "%{header.to}" }               | no variable in the host
            redirect: { location: "//%{path}" }                  | no variable in the host
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
