package io.millrace.proxy.feature.policy.ratelimit;

import org.jspecify.annotations.NullMarked;

/** The token buckets of one rate limit. Threading: any thread. */
@NullMarked
interface Buckets {
    /**
     * Takes a token from the bucket of a key.
     *
     * @param kind keeps keys of different origin apart
     * @return 0 if there was one, else the nanoseconds until the next
     */
    long take(int kind, long key);

    /** Its buckets, for an upgrade. */
    BucketTable<?> table();
}
