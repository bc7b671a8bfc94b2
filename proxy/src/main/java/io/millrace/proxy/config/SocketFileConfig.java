package io.millrace.proxy.config;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The permissions of a listener's Unix socket files.
 *
 * @param user a name or a number; null for what a new file gets
 * @param group likewise
 */
@NullMarked
public record SocketFileConfig(
        int mode, @Nullable String user, @Nullable String group) {}
