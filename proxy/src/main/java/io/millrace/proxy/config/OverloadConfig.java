package io.millrace.proxy.config;

import org.jspecify.annotations.NullMarked;

/**
 * A pool's overload control.
 *
 * @param spill whether requests that the active tier cannot take go to the next tier
 */
@NullMarked
public record OverloadConfig(boolean spill) {}
