package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.backend.pool.SourceKey;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.sessionsync.key.KeyKind;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Responds 429 to requests above a rate. The buckets survive a reload that leaves the limit unchanged. */
@NullMarked
final class RateLimiter implements RequestFilter {
    private static final int IPV4 = 0;
    private static final int IPV6 = 1;
    private static final int VALUE = 2;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final LocalResponse RETRY_IN_A_SECOND = tooManyRequests(1);

    private final Buckets buckets;
    private final boolean oneBucket;
    private final @Nullable RateLimitKey key;
    private final @Nullable String claim;
    private final PolicyCounter allowed;
    private final PolicyCounter rejected;

    RateLimiter(RateLimitConfig config, Buckets buckets, PolicyScope scope) {
        this.buckets = buckets;
        oneBucket = config.by() == RateLimitConfig.By.ROUTE;
        claim = config.by() == RateLimitConfig.By.CLAIM ? config.name() : null;
        key = config.name() == null || claim != null ? null : new RateLimitKey(config.by(), config.name());
        allowed = scope.counter("rate-limit", "allowed");
        rejected = scope.counter("rate-limit", "rejected");
    }

    @Override
    public Decision apply(Request request) {
        long waitNanos = take(request);
        if (waitNanos == 0) {
            request.record(allowed);
            return Decision.CONTINUE;
        }
        request.record(rejected);
        return waitNanos <= SECOND_NANOS ? RETRY_IN_A_SECOND : tooManyRequests((waitNanos - 1) / SECOND_NANOS + 1);
    }

    @Override
    public boolean limitsRate() {
        return true;
    }

    @Override
    public boolean needsUser() {
        return claim != null;
    }

    private long take(Request request) {
        if (oneBucket) {
            return buckets.take(VALUE, 0);
        }
        long value = RateLimitKey.NONE;
        if (key != null) {
            value = key.of(request.head());
        } else if (claim != null) {
            value = RateLimitKey.ofClaim(request.claim(claim));
        }
        if (value != RateLimitKey.NONE) {
            return buckets.take(VALUE, value);
        }
        SourceKey source = request.realClient().sourceKey();
        return buckets.take(source.kind() == KeyKind.IPV4 ? IPV4 : IPV6, source.number());
    }

    private static LocalResponse tooManyRequests(long retrySeconds) {
        return LocalResponse.error(429, "too many requests")
                .header("Retry-After", Long.toString(retrySeconds))
                .failure("rate_limited")
                .build();
    }
}
