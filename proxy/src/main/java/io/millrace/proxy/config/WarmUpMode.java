package io.millrace.proxy.config;

import org.jspecify.annotations.NullMarked;

/** The values of {@code node.warm-up}. */
@NullMarked
public enum WarmUpMode {
    AUTO,
    ON,
    OFF;

    /** The settings of a feature with which a node can get all clients of another at once. */
    public interface Standby {
        default boolean takesOver() {
            return true;
        }
    }
}
