package io.millrace.proxy.config.schema;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The files and directories of a configuration that no client may get. They need not exist.
 *
 * @param paths absolute, with their links unresolved
 * @param base where relative patterns start
 * @param patterns those of {@code include}, which also match files that the next reload will read
 */
@NullMarked
public record PrivatePaths(Set<Path> paths, Path base, List<String> patterns) {}
