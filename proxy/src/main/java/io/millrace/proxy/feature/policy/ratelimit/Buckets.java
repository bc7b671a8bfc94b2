package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.traffic.policy.LimitKey;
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

    /** {@link #take} for one of the limits that use these buckets. A negative result is a token after that delay. */
    default LimitKey.Lookup takerFor(RateLimitConfig limit) {
        return this::take;
    }

    /** Its buckets, for an upgrade. */
    BucketTable<?> table();
}
