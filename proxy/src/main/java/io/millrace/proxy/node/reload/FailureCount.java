package io.millrace.proxy.node.reload;

import org.jspecify.annotations.NullMarked;

/** Requests and connections, and how many of them a {@link GuardSignal} counts. */
@NullMarked
record FailureCount(long total, long failed) {
    static final FailureCount NONE = new FailureCount(0, 0);

    FailureCount plus(FailureCount other) {
        return new FailureCount(total + other.total, failed + other.failed);
    }

    double rate() {
        return total == 0 ? 0 : (double) failed / total;
    }
}
