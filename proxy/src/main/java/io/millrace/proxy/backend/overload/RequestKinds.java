package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/**
 * Sorts requests into 64 kinds by a hash of their route and path, so that a limit can spare the kinds that are not slow. A kind is one bit, and a
 * {@code long} is a set of them.
 */
@NullMarked
public final class RequestKinds {

    static final long ALL = -1;

    /** If more kinds than this are slow, the whole endpoint is. */
    private static final int FEW = 3;

    private RequestKinds() {}

    public static long of(int hash) {
        return 1L << ((hash * 0x9E3779B9) >>> 26);
    }

    static boolean covers(long slowKinds, long kind) {
        return (slowKinds & kind) != 0 || Long.bitCount(slowKinds) > FEW;
    }
}
