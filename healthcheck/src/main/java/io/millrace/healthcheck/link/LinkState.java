package io.millrace.healthcheck.link;

import org.jspecify.annotations.NullMarked;

/** The state of a link towards one zone. */
@NullMarked
public enum LinkState {
    UP,
    /** It works, with too much loss or delay. It is used only while no better link works. */
    DEGRADED,
    DOWN,
    /** It works again, and traffic returns when its hold-down ends. */
    HOLD_DOWN,
    /** No check has been answered over it lately, but none shows it to be at fault. It stays in use. */
    UNKNOWN
}
