package io.millrace.proxy.feature.cache;

import static io.millrace.proxy.feature.cache.Directives.ABSENT;

import io.millrace.healthcheck.probe.Probe.StatusRange;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code cache} policy. Each time applies to the responses that do not state their own.
 *
 * @param defaultTtl null if responses without a lifetime are not cached
 * @param statusTtls the first that has a status takes the place of {@code defaultTtl}
 * @param maxTtl also limits a stated lifetime, counted from the response's arrival; null for no limit
 * @param staleIfError null if it is not set
 * @param bypass a request that meets any of these is neither looked up nor stored
 */
@NullMarked
record CacheConfig(
        boolean isOff,
        @Nullable Duration defaultTtl,
        List<StatusTtl> statusTtls,
        @Nullable Duration maxTtl,
        Duration staleWhileRevalidate,
        @Nullable Duration staleIfError,
        List<MatchConfig> bypass)
        implements PolicyConfig {

    static final CacheConfig OFF =
            new CacheConfig(true, null, List.of(), null, Duration.ZERO, Duration.ZERO, List.of());

    private static final Duration WHILE_UNREACHABLE = Duration.ofHours(1);

    record StatusTtl(StatusRange statuses, Duration ttl) {}

    /** The lifetime of a response that states none; null if it has none. */
    @Nullable
    Duration ttl(int status) {
        for (int i = 0; i < statusTtls.size(); i++) {
            if (statusTtls.get(i).statuses().contains(status)) {
                return statusTtls.get(i).ttl();
            }
        }
        return StoredResponse.isCacheableByDefault(status) ? defaultTtl : null;
    }

    long lifetimeNanos(int status, Freshness response) {
        long lifetime = response.lifetime() == ABSENT
                ? Objects.requireNonNullElse(ttl(status), Duration.ZERO).toNanos()
                : TimeUnit.SECONDS.toNanos(response.lifetime());
        long limit = Math.min(
                TimeUnit.SECONDS.toNanos(response.limit()), maxTtl == null ? Long.MAX_VALUE : maxTtl.toNanos());
        return Math.min(lifetime, TimeUnit.SECONDS.toNanos(response.age()) + limit);
    }

    long whileRevalidateNanos(Freshness response) {
        return nanos(response.whileRevalidate(), staleWhileRevalidate);
    }

    long ifErrorNanos(Freshness response) {
        return nanos(response.ifError(), Objects.requireNonNullElse(staleIfError, Duration.ZERO));
    }

    /** A cache that is disconnected needs no permission to serve a stale response (RFC 9111 section 4.2.4). */
    long ifUnreachableNanos(Freshness response) {
        return nanos(response.ifError(), Objects.requireNonNullElse(staleIfError, WHILE_UNREACHABLE));
    }

    private static long nanos(long statedSeconds, Duration otherwise) {
        return statedSeconds == ABSENT ? otherwise.toNanos() : TimeUnit.SECONDS.toNanos(statedSeconds);
    }

    @Override
    public String sample() {
        return "cache: on";
    }

    @Override
    public String describe() {
        if (isOff) {
            return "cache: off";
        }
        return "cache: default-ttl " + (defaultTtl == null ? "none" : text(defaultTtl)) + ", stale-while-revalidate "
                + text(staleWhileRevalidate) + (staleIfError == null ? "" : ", stale-if-error " + text(staleIfError))
                + statusTtls.stream()
                        .map(each -> ", " + text(each.ttl()) + " for " + each.statuses())
                        .collect(Collectors.joining())
                + (maxTtl == null ? "" : ", max-ttl " + text(maxTtl))
                + (bypass.isEmpty() ? "" : ", bypass " + bypassText());
    }

    private String bypassText() {
        return bypass.stream().map(MatchConfig::label).distinct().collect(Collectors.joining(" or "));
    }

    private static String text(Duration time) {
        return time.toMillis() % 1000 == 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
    }
}
