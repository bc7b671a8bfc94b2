package io.millrace.proxy.feature.policy.concurrency;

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
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * The filter that responds 429 to a key with too many requests in progress.
 *
 * <p>Why: a request without a slot tries again briefly. A client can read the last byte of a response, or cancel it,
 * and reach another worker before the first worker has ended that request.
 */
@NullMarked
final class ConcurrencyLimiter implements RequestFilter {
    private static final long[] RETRY_MILLIS = {1, 9, 90};
    private static final long PAUSE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final LocalResponse TOO_MANY = LocalResponse.error(429, "too many requests")
            .header("Retry-After", "1")
            .failure("concurrency_limited")
            .build();

    private final LimitKey key;
    private final int max;
    private final Slots slots;
    private final LimitKey.Lookup toId;
    private final LongConsumer release;
    private final PolicyCounter allowed;
    private final PolicyCounter rejected;

    ConcurrencyLimiter(ConcurrencyLimitConfig config, Slots slots, PolicyScope scope) {
        this.slots = slots;
        key = new LimitKey(config.by().on(), config.by().name());
        max = config.max();
        toId = slots::id;
        release = slots::release;
        allowed = scope.counter("concurrency-limit", "allowed");
        rejected = scope.counter("concurrency-limit", "rejected");
    }

    @Override
    public Decision apply(Request request) {
        return admit(request, key.apply(request, toId), 0);
    }

    private Decision admit(Request request, long id, int retries) {
        if (slots.tryAcquire(id, max)) {
            request.onEnd(release, id);
            request.record(allowed);
            return Decision.CONTINUE;
        }
        if (retries == RETRY_MILLIS.length) {
            request.record(rejected, key.reason());
            return TOO_MANY;
        }
        Pause pause = request.pause(PAUSE_TIMEOUT_NANOS);
        Runnable retry = () -> pause.resume(resumed -> admit(resumed, id, retries + 1));
        Future<?> timer = request.worker().loop().schedule(retry, RETRY_MILLIS[retries], TimeUnit.MILLISECONDS);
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

    @Override
    public boolean covers(RequestFilter other) {
        return other instanceof ConcurrencyLimiter limit && slots.equals(limit.slots) && max <= limit.max;
    }
}
