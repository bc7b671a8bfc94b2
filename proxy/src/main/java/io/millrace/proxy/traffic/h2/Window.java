package io.millrace.proxy.traffic.h2;

/**
 * How much may be sent on a stream or connection until the peer allows more. A change of the peer's settings can make it negative.
 *
 * <p>Spec: RFC 9113 section 6.9.
 */
final class Window {

    private int bytes;

    void reset(int initialBytes) {
        bytes = initialBytes;
    }

    int bytes() {
        return bytes;
    }

    void take(int count) {
        assert count <= bytes;
        bytes -= count;
    }

    /** Moves the window by {@code delta}, of either sign. Returns false, and changes nothing, when it would exceed 2^31-1. */
    boolean tryMove(int delta) {
        long moved = (long) bytes + delta;
        if (moved > Integer.MAX_VALUE) {
            return false;
        }
        bytes = (int) Math.max(Integer.MIN_VALUE, moved);
        return true;
    }
}
