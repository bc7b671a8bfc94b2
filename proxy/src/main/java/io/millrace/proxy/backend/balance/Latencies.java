package io.millrace.proxy.backend.balance;

/** How long indexes take to answer, as one event loop knows it. Threading: that event loop. */
@FunctionalInterface
public interface Latencies {

    /** The estimate for {@code index} in nanoseconds, as of the last look ({@link Loads#look}); below 0 when nothing is known. */
    double nanos(int index);
}
