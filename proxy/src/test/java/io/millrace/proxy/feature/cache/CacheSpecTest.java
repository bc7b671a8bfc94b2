package io.millrace.proxy.feature.cache;

import io.millrace.proxy.config.RouteActionsConfigTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code cache}. */
final class CacheSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            pool: p, cache: { default-ttl: 60 }  | default-ttl
            pool: p, cache: { size: 1GiB }       | size
            pool: p, cache: 1m                   | cache
            pool: p, cache: { bypass: [] }       | empty list
            pool: p, cache: { bypass: {} }       | bypass without a condition
            """)
    void reportsAMistakeOnceWithItsPosition(String routeKeys, String message) {
        RouteActionsConfigTest.assertMistake(routeKeys, message);
    }
}
