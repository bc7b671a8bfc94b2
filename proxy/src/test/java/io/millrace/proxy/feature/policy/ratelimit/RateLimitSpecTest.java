package io.millrace.proxy.feature.policy.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReaderTest;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.spec.GuardSpecsTest;
import io.millrace.proxy.traffic.policy.LimitKey;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code rate-limit}. */
final class RateLimitSpecTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            rate-limit: { rate: 100 }                              | 40 | such as 100/s
            rate-limit: { rate: 0/s }                              | 40 | out of range
            rate-limit: { rate: 1/fortnight }                      | 40 | such as 100/s
            rate-limit: { rate: 1/d, burst: 1000000 }              | 52 | burst too large
            rate-limit: { rate: 1/s, by: header }                  | 49 | one of the keys header
            rate-limit: { rate: 1/s, by: { claim: sub } }          | 32 | no token is verified
            rate-limit: { rate: 1/s, scope: global }               | 52 | node, cluster
            rate-limit: { rate: 1/s, group: a, scope: cluster }    | 52 | beside scope: cluster
            rate-limit: { burst: 5 }                                | 32 | missing key "rate"
            """)
    void reportsAMistakeOnceWithItsPosition(String keys, int column, String message) {
        GuardSpecsTest.assertMistake(keys, column, message);
    }

    @ParameterizedTest
    @CsvSource({
        "100/s, 100, 1",
        "10/m, 10, 60",
        "10r/m, 10, 60",
        "5/hour, 5, 3600",
        "20/10s, 20, 10",
        "1_000/d, 1000, 86400"
    })
    void readsARateAndAllowsItsNumberAtOnce(String rate, int requests, int seconds) {
        RouteConfig route = ConfigReaderTest.valid(GuardSpecsTest.file("rate-limit: { rate: " + rate + " }"))
                .listeners()
                .get(0)
                .routes()
                .get(0);

        assertThat(route.policies().all())
                .containsExactly(new RateLimitConfig(
                        LimitKey.By.SOURCE,
                        null,
                        requests,
                        Duration.ofSeconds(seconds),
                        requests,
                        50_000,
                        RateLimitConfig.Scope.NODE,
                        null,
                        requests));
    }
}
