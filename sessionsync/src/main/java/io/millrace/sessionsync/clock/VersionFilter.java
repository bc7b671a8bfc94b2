package io.millrace.sessionsync.clock;

import org.jspecify.annotations.NullMarked;

/** A selection of writes, by their version and the 16 bits that name the node that made them. */
@NullMarked
@FunctionalInterface
public interface VersionFilter {
    boolean matches(long version, int origin);
}
