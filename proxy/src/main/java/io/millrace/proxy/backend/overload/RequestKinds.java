package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/**
 * Sorts requests into 64 kinds by route and path, so that a limit can spare the kinds that are not slow. A kind is one bit, and a
 * {@code long} is a set of them.
 */
@NullMarked
public final class RequestKinds {

    static final long ALL = -1;

    /** If more kinds than this are slow, the whole endpoint is. */
    private static final int FEW = 3;

    private RequestKinds() {}

    /** Path segments with a digit are taken for IDs and ignored. */
    public static long of(String route, byte[] bytes, int pathStart, int pathEnd) {
        int hash = route.hashCode();
        int beforeSegment = hash;
        boolean id = false;
        for (int at = pathStart; at < pathEnd; at++) {
            byte next = bytes[at];
            if (next == '/') {
                beforeSegment = hash;
                id = false;
            }
            id |= next >= '0' && next <= '9';
            hash = id ? beforeSegment : 31 * hash + next;
        }
        return 1L << ((hash * 0x9E3779B9) >>> 26);
    }

    static boolean covers(long slowKinds, long kind) {
        return (slowKinds & kind) != 0 || Long.bitCount(slowKinds) > FEW;
    }
}
