package io.millrace.proxy.control.store;

import org.jspecify.annotations.NullMarked;

/** The reason why a node that should have the default state directory runs without one. */
@NullMarked
public record MissingStateDirectory(String reason) {

    public String problem() {
        return "running without a state directory, so a restart loses overrides and holds: " + reason;
    }
}
