package io.millrace.proxy.config;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * How a reload is watched.
 *
 * @param errorRate the rise of the share of failures that reverts it, as a part of 1
 */
@NullMarked
public record GuardConfig(Duration window, double errorRate) {
    public static final String MIN_WINDOW = "1s";
    public static final String MAX_WINDOW = "10m";
    public static final GuardConfig DEFAULT = new GuardConfig(Duration.ofSeconds(30), 0.05);
}
