package io.millrace.proxy.feature.policy.split;

import io.millrace.proxy.config.RouteActionsConfigTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code split}. */
final class SplitSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            split: [ { pool: p, weight: 0 } ]   | all weights are 0
            split: [ { pool: p }, { pool: p } ] | duplicate pool
            split: [ { weight: 1 } ]            | pool or status
            split: [ { status: 200 } ]          | 400
            split: { pool: p, status: 500 }     | status beside pool
            split: [ { pool: q } ]              | unknown pool
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
