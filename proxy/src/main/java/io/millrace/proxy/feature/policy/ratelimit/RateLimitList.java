package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Several rate limits of one listener or route, in the order in which they apply. */
@NullMarked
record RateLimitList(List<RateLimitConfig> limits) implements PolicyConfig {

    /** Empty for another kind of policy. */
    static List<RateLimitConfig> in(PolicyConfig policy) {
        return policy instanceof RateLimitConfig one
                ? List.of(one)
                : policy instanceof RateLimitList list ? list.limits : List.of();
    }

    @Override
    public Protection protection() {
        return Protection.RATE_LIMIT;
    }

    @Override
    public String sample() {
        return limits.get(0).sample();
    }

    @Override
    public String describe() {
        return limits.stream().map(RateLimitConfig::describe).collect(Collectors.joining("; "));
    }
}
