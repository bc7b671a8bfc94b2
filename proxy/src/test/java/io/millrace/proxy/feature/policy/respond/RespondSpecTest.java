package io.millrace.proxy.feature.policy.respond;

import io.millrace.proxy.config.RouteActionsConfigTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code respond}. */
final class RespondSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            respond: { status: 204, body: a } | body with status 204
            respond: { status: 101 }          | out of range
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
