package io.millrace.proxy.config.schema;

import org.jspecify.annotations.NullMarked;

/** What the files of one reading have used of the parser's limits, which they share. */
@NullMarked
final class ParseBudget {
    int maxNodes = FileLimits.values();
    int nodes;
    /** Sources and entries of merge keys. */
    int merged;

    void copyFrom(ParseBudget other) {
        maxNodes = other.maxNodes;
        nodes = other.nodes;
        merged = other.merged;
    }
}
