package io.millrace.proxy.config.schema;

import io.millrace.proxy.config.ConfigProblem;

/**
 * Where something was said, kept beside values whose problems are found only when they are put to use.
 *
 * <p>Why: all are equal, since a configuration in which lines have moved is still the same configuration; what did not
 * change keeps its runtime state by that.
 *
 * @param file as it was named by the user
 * @param line from 1
 * @param column from 1, in characters
 * @param path of the value, such as {@code listeners[0].tls.certificates[0].key}
 */
public record Origin(String file, int line, int column, String path) {

    /** A problem with what was said here. */
    public ConfigProblem problem(String message) {
        return new ConfigProblem(file, line, column, path, message);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Origin;
    }

    @Override
    public int hashCode() {
        return Origin.class.hashCode();
    }
}
