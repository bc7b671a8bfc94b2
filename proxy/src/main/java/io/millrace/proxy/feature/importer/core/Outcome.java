package io.millrace.proxy.feature.importer.core;

import org.jspecify.annotations.NullMarked;

/** What became of a directive, from the mildest to the worst. */
@NullMarked
public enum Outcome {
    IGNORED,
    TRANSLATED,
    DIFFERENT,
    /** Translated with a difference, and the user has something to do before the switch. */
    NEEDS_ACTION,
    REFUSED,
    /** Refused, and it could guard access. */
    REFUSED_GUARD
}
