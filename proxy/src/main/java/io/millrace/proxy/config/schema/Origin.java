package io.millrace.proxy.config.schema;

import io.millrace.proxy.config.ConfigProblem;

/**
 * Where something was said, kept beside values whose problems are found only when they are put to use.
 *
 * <p>Why: all are equal, since a configuration in which lines have moved is still the same configuration; what did not
 * change keeps its runtime state by that.
 *
 * @param spot in the file as it was last read
 */
public record Origin(Spot spot) {

    /**
     * @param file as it was named by the user
     * @param line from 1
     * @param column from 1, in characters
     * @param path of the value, such as {@code listeners[0].tls.certificates[0].key}
     */
    public Origin(String file, int line, int column, String path) {
        this(new Spot(file, line, column, path));
    }

    /** A problem with what was said here. */
    public ConfigProblem problem(String message) {
        return new ConfigProblem(spot.file(), spot.line(), spot.column(), spot.path(), message);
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
