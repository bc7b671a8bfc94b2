package io.millrace.proxy.feature.forwarding;

import org.jspecify.annotations.NullMarked;

/** Finds the failed connects to one endpoint. The kernel only counts how many have started and how many have succeeded. */
@NullMarked
final class Handshakes {
    private static final long PATIENCE_MILLIS = 1_000;

    private long older;
    private long newer;
    private long agedMillis = Long.MIN_VALUE;

    /** Returns the successes, without repeated ones. They go to the oldest connects, so those in progress never fail. */
    long add(long started, long connected) {
        long succeeded = Math.min(connected, older + newer + started);
        long ofOlder = Math.min(succeeded, older);
        older -= ofOlder;
        newer += started - (succeeded - ofOlder);
        return succeeded;
    }

    /** Removes and returns the connects that have waited for one to two seconds. */
    long takeFailed(long nowMillis) {
        if (nowMillis < agedMillis + PATIENCE_MILLIS) {
            return 0;
        }
        long failed = older;
        older = newer;
        newer = 0;
        agedMillis = nowMillis;
        return failed;
    }
}
