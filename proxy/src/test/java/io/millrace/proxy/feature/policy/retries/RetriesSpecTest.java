package io.millrace.proxy.feature.policy.retries;

import io.millrace.proxy.config.RouteActionsConfigTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code retries}. */
final class RetriesSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            pool: p, retries: { statuses: [ 200 ] } | out of range
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
