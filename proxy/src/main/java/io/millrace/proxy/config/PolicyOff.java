package io.millrace.proxy.config;

import org.jspecify.annotations.NullMarked;

/** {@code off} on a route, for a policy of which the listener's would otherwise apply as well. */
@NullMarked
public enum PolicyOff implements PolicyConfig {
    RATE_LIMIT("rate-limit"),
    REQUEST_HEADERS(HeaderEditsConfig.REQUEST),
    RESPONSE_HEADERS(HeaderEditsConfig.RESPONSE);

    private final String key;

    PolicyOff(String key) {
        this.key = key;
    }

    /** Whether a route with these policies has this one. */
    public boolean isIn(Policies route) {
        return route.all().contains(this);
    }

    /** Whether this switches off that policy of the listener. */
    boolean cancels(PolicyConfig ofListener) {
        return ofListener instanceof HeaderEditsConfig edits
                ? edits.key().equals(key)
                : this == RATE_LIMIT && ofListener instanceof RateLimitConfig;
    }

    @Override
    public String describe() {
        return key + ": off";
    }
}
