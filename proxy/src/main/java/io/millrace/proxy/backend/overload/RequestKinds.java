package io.millrace.proxy.backend.overload;

import org.jspecify.annotations.NullMarked;

/**
 * Sorts requests into {@value #COUNT} kinds by a hash of their route and path, so that a limit can spare the kinds that are not slow. No kind is 0.
 */
@NullMarked
public final class RequestKinds {

    static final int COUNT = 256;

    private RequestKinds() {}

    public static long of(int hash) {
        return 1L + ((hash * 0x9E3779B9) >>> 24);
    }

    /** One of 64 bits, for a set of kinds in a long. */
    public static long bitOf(int hash) {
        return 1L << (index(of(hash)) / (COUNT / Long.SIZE));
    }

    static int index(long kind) {
        return (int) kind - 1;
    }
}
