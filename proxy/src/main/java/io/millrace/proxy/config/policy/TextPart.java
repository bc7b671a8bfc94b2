package io.millrace.proxy.config.policy;

import org.jspecify.annotations.NullMarked;

/** The part of a path or value that a match compares with its text. */
@NullMarked
public enum TextPart {
    WHOLE,
    START,
    END,
    ANY
}
