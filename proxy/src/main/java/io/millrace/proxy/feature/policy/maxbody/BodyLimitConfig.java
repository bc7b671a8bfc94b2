package io.millrace.proxy.feature.policy.maxbody;

import io.millrace.proxy.config.policy.PolicyConfig;
import org.jspecify.annotations.NullMarked;

/** The policy {@code max-body}. {@code bytes} is {@link #UNLIMITED} for {@code off}. */
@NullMarked
record BodyLimitConfig(long bytes) implements PolicyConfig {

    public static final long UNLIMITED = Long.MAX_VALUE;

    @Override
    public String sample() {
        return "max-body: 1MiB";
    }

    @Override
    public String describe() {
        return "max-body: " + (bytes == UNLIMITED ? "off" : bytes + " bytes");
    }
}
