package io.millrace.proxy.config.policy;

import org.jspecify.annotations.NullMarked;

/** {@code off} on a route, for a policy of which the listener's or another route's would otherwise apply as well. */
@NullMarked
record PolicyOff(String key) implements PolicyConfig {

    @Override
    public boolean isOff() {
        return true;
    }

    @Override
    public String describe() {
        return key + ": off";
    }
}
