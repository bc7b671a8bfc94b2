package io.millrace.proxy.feature.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which stale response is refreshed while a pool fails. */
final class PoolBreakerTest {

    private static StoredResponse response() {
        HeaderLines headers = new HeaderLines(List.of());
        Variant variant = new Variant(new Variant.Scope("route", "pool", false, ""), List.of(), List.of());
        StoredBody body = StoredBody.begin(new CacheMemory(1024, bytes -> {}), 0);
        return new StoredResponse(
                200, headers, Freshness.of(headers, Instant.EPOCH, 0), variant, body, Timing.of(0, 0));
    }

    @Test
    void popularPagesThatStayBrokenLeaveAttemptsForARareOne() {
        PoolBreaker breaker = new PoolBreaker();
        List<StoredResponse> broken =
                Stream.generate(PoolBreakerTest::response).limit(5).toList();
        StoredResponse rare = response();
        broken.forEach(each -> breaker.onFailure(each, 0));
        assertThat(breaker.open(0)).isTrue();
        for (int millis = 0; millis < 20_000; millis += 10) {
            long nowNanos = TimeUnit.MILLISECONDS.toNanos(millis);
            for (StoredResponse each : broken) {
                if (breaker.tryRefresh(each, true, nowNanos)) {
                    breaker.onFailure(each, nowNanos);
                }
            }
            if (millis % 3_000 == 1_500 && breaker.tryRefresh(rare, true, nowNanos)) {
                breaker.onSuccess(rare);
                assertThat(breaker.open(nowNanos)).isFalse();
                return;
            }
        }
        fail("the rare page was never refreshed");
    }

    @Test
    void failuresAreForgottenUnlessARefreshIsUnderWay() {
        PoolBreaker breaker = new PoolBreaker();
        List<StoredResponse> broken =
                Stream.generate(PoolBreakerTest::response).limit(5).toList();
        broken.forEach(each -> breaker.onFailure(each, 0));
        long second = TimeUnit.SECONDS.toNanos(1);
        assertThat(breaker.open(3 * second)).isFalse();

        breaker.onRefresh(broken.get(0), 2 * second);
        assertThat(breaker.open(5 * second)).isTrue();
        assertThat(broken).filteredOn(each -> each.failedRecently(5 * second)).containsExactly(broken.get(0));
        assertThat(breaker.open(6 * second)).isFalse();
        assertThat(broken).noneMatch(each -> each.failedRecently(6 * second));
    }
}
