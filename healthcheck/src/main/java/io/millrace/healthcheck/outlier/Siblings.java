package io.millrace.healthcheck.outlier;

/** What a detector has to know of a pool's endpoints beside their traffic. Threading: the thread that decides. */
public interface Siblings {

    /** Whether the endpoint would serve but for what traffic says of it: UP, READY, and with a weight. */
    boolean well(int member);

    /** Whether the endpoint is out of the way for a moment because connecting to it failed. */
    boolean passedOver(int member);

    /** Whether an {@link OutlierPolicy#adaptive} policy is to keep a suspect, because the pool would serve fewer without it. */
    default boolean spared(int member, Decision.Cause cause, long nowNanos) {
        return false;
    }

    /** Whether the endpoint has had all the load that it can take since an instant, which explains its latency. */
    default boolean saturated(int member, long sinceNanos) {
        return false;
    }
}
