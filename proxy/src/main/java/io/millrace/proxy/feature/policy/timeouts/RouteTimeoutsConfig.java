package io.millrace.proxy.feature.policy.timeouts;

import io.millrace.proxy.config.policy.PolicyConfig;
import java.time.Duration;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The policy {@code timeouts} of a route. A null keeps the pool's or listener's timeout, and zero switches it off. */
@NullMarked
record RouteTimeoutsConfig(
        @Nullable Duration request,
        @Nullable Duration responseHead,
        @Nullable Duration streamIdle,
        @Nullable Duration tunnelIdle)
        implements PolicyConfig {

    @Override
    public String sample() {
        return "timeouts: { request: 10s }";
    }

    @Override
    public String describe() {
        StringJoiner parts = new StringJoiner(", ", "timeouts: ", "");
        describe(parts, "request", request);
        describe(parts, "response-head", responseHead);
        describe(parts, "stream-idle", streamIdle);
        describe(parts, "tunnel-idle", tunnelIdle);
        return parts.toString();
    }

    private static String text(Duration timeout) {
        return timeout.toMillis() % 1000 == 0 ? timeout.toSeconds() + "s" : timeout.toMillis() + "ms";
    }

    private static void describe(StringJoiner parts, String key, @Nullable Duration timeout) {
        if (timeout != null) {
            parts.add(key + " " + (timeout.isZero() ? "off" : text(timeout)));
        }
    }
}
