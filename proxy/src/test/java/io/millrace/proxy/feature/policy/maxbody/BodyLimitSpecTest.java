package io.millrace.proxy.feature.policy.maxbody;

import io.millrace.proxy.config.RouteActionsConfigTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code max-body}. */
final class BodyLimitSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            pool: p, max-body: 0 | off or a size
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
