package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.traffic.policy.LimitKey;
import io.millrace.proxy.traffic.policy.LimitKey.By;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A limit of {@code requests} in each {@code period} for each key.
 *
 * @param name of the header, cookie, query parameter or claim; null for the other keys
 * @param burst how many requests a key that has been quiet may send at once
 * @param group null if the limit counts alone
 * @param delayAfter how many requests of a burst pass without a delay
 */
@NullMarked
record RateLimitConfig(
        By by,
        @Nullable String name,
        int requests,
        Duration period,
        int burst,
        int maxKeys,
        Scope scope,
        @Nullable String group,
        int delayAfter)
        implements PolicyConfig {

    /** Whose requests count together. */
    public enum Scope {
        NODE,
        CLUSTER
    }

    long intervalNanos() {
        return Math.max(1, period.toNanos() / requests);
    }

    /** What nodes must agree on to share the limit. It goes into their reports, so its form must never change. */
    String identity() {
        return keyAndRate() + " " + burst;
    }

    /** What the limits of a group must agree on. */
    String keyAndRate() {
        return by + " " + (by == By.HEADER && name != null ? name.toLowerCase(Locale.ROOT) : name) + " "
                + intervalNanos();
    }

    /** The same with the limit's place. {@code route} is null for the listener's own limit. */
    String identityAt(String listener, @Nullable RouteConfig route) {
        Object place = route == null ? "" : Objects.requireNonNullElse(route.name(), route.match());
        return listener + "\n" + place + "\n" + identity();
    }

    @Override
    public Protection protection() {
        return Protection.RATE_LIMIT;
    }

    @Override
    public String sample() {
        return "rate-limit: { rate: 100000/s, by: " + (name == null ? "source }" : "{ cookie: session } }");
    }

    @Override
    public String describe() {
        return "rate-limit: " + requests + " requests in "
                + (period.toMillis() % 1000 == 0 ? period.toSeconds() + "s" : period.toMillis() + "ms") + ", burst "
                + burst + ", by " + LimitKey.describe(by, name)
                + (group == null ? "" : ", group " + group)
                + (delayAfter < burst ? ", delayed after " + delayAfter : "")
                + (scope == Scope.CLUSTER ? ", scope cluster" : "");
    }
}
