package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.LimitKey;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.Pause;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** Responds 429 to requests above a rate. The buckets survive a reload that leaves the limit unchanged. */
@NullMarked
final class RateLimiter implements RequestFilter {
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final LocalResponse RETRY_IN_A_SECOND = tooManyRequests(1);

    private final RateLimitConfig config;
    private final Buckets buckets;
    private final LimitKey key;
    private final LimitKey.Lookup takeToken;
    private final PolicyCounter allowed;
    private final PolicyCounter rejected;

    RateLimiter(RateLimitConfig config, Buckets buckets, PolicyScope scope) {
        this.config = config;
        this.buckets = buckets;
        key = new LimitKey(config.by(), config.name());
        takeToken = buckets.takerFor(config);
        allowed = scope.counter("rate-limit", "allowed");
        rejected = scope.counter("rate-limit", "rejected");
    }

    @Override
    public Decision apply(Request request) {
        long waitNanos = key.apply(request, takeToken);
        if (waitNanos <= 0) {
            request.record(allowed);
            return waitNanos == 0 ? Decision.CONTINUE : delay(request, -waitNanos);
        }
        request.record(rejected, key.reason());
        return waitNanos <= SECOND_NANOS ? RETRY_IN_A_SECOND : tooManyRequests((waitNanos - 1) / SECOND_NANOS + 1);
    }

    private static Decision delay(Request request, long delayNanos) {
        Pause pause = request.pause(delayNanos + TimeUnit.MINUTES.toNanos(1));
        Runnable proceed = () -> pause.resume(resumed -> Decision.CONTINUE);
        Future<?> timer = request.worker().loop().schedule(proceed, delayNanos, TimeUnit.NANOSECONDS);
        pause.onCancel(() -> timer.cancel(false));
        return pause;
    }

    @Override
    public boolean limitsRate() {
        return true;
    }

    @Override
    public boolean needsUser() {
        return key.needsUser();
    }

    private static LocalResponse tooManyRequests(long retrySeconds) {
        return LocalResponse.error(429, "too many requests")
                .header("Retry-After", Long.toString(retrySeconds))
                .failure("rate_limited")
                .build();
    }

    @Override
    public boolean covers(RequestFilter other) {
        return other instanceof RateLimiter limit
                && buckets.equals(limit.buckets)
                && config.burst() <= limit.config.burst()
                && config.delayAfter() <= limit.config.delayAfter();
    }
}
