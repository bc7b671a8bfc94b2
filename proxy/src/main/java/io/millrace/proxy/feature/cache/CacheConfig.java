package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.Directives.ABSENT;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code cache} policy. Each time applies to the responses that do not state their own.
 *
 * @param defaultTtl null if responses without a lifetime are not cached
 * @param bypass a request that meets any of these is neither looked up nor stored
 */
@NullMarked
record CacheConfig(
        boolean isOff,
        @Nullable Duration defaultTtl,
        Duration staleWhileRevalidate,
        Duration staleIfError,
        List<MatchConfig> bypass)
        implements PolicyConfig {

    static final CacheConfig OFF = new CacheConfig(true, null, Duration.ZERO, Duration.ZERO, List.of());

    long lifetimeNanos(Freshness response) {
        return nanos(response.lifetime(), defaultTtl == null ? Duration.ZERO : defaultTtl);
    }

    long whileRevalidateNanos(Freshness response) {
        return nanos(response.whileRevalidate(), staleWhileRevalidate);
    }

    long ifErrorNanos(Freshness response) {
        return nanos(response.ifError(), staleIfError);
    }

    private static long nanos(long statedSeconds, Duration otherwise) {
        return statedSeconds == ABSENT ? otherwise.toNanos() : TimeUnit.SECONDS.toNanos(statedSeconds);
    }

    @Override
    public String describe() {
        if (isOff) {
            return "cache: off";
        }
        return "cache: default-ttl " + (defaultTtl == null ? "none" : text(defaultTtl)) + ", stale-while-revalidate "
                + text(staleWhileRevalidate) + ", stale-if-error " + text(staleIfError)
                + (bypass.isEmpty() ? "" : ", bypass " + bypassText());
    }

    private String bypassText() {
        return bypass.stream().map(MatchConfig::label).distinct().collect(Collectors.joining(" or "));
    }

    private static String text(Duration time) {
        return time.toMillis() % 1000 == 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
    }
}
