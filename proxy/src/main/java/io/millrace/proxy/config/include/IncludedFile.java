package io.millrace.proxy.config.include;

import org.jspecify.annotations.NullMarked;

/**
 * An included file as it was read. The component names are part of the upgrade protocol.
 *
 * @param name relative to the main file's directory, unless its pattern is absolute
 * @param bytes with its secrets; never modified
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
public record IncludedFile(String name, byte[] bytes) {}
