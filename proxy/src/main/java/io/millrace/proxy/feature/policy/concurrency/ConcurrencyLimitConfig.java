package io.millrace.proxy.feature.policy.concurrency;

import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.value.KeyOn;
import io.millrace.proxy.traffic.policy.LimitKey;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A limit of {@code max} requests in progress for each key. */
@NullMarked
record ConcurrencyLimitConfig(
        KeyOn<LimitKey.By> by, int max, @Nullable String group) implements PolicyConfig {

    @Override
    public Protection protection() {
        return Protection.RATE_LIMIT;
    }

    @Override
    public String sample() {
        return "concurrency-limit: { max: 1000 }";
    }

    @Override
    public String describe() {
        return "concurrency-limit: " + max + " at once, by " + LimitKey.describe(by.on(), by.name())
                + (group == null ? "" : ", group " + group);
    }
}
