package io.millrace.proxy.config;

import org.jspecify.annotations.NullMarked;

/** The order in which an overloaded pool serves requests. It sheds them in the opposite order. */
@NullMarked
public enum Priority {
    HIGH,
    NORMAL,
    LOW
}
