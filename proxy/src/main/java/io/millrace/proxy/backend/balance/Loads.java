package io.millrace.proxy.backend.balance;

/**
 * What indexes have to do right now, as one event loop knows it: all loops' work as of the last look at it, and what this one
 * has picked since.
 *
 * <p>Threading: that event loop.
 */
public interface Loads {

    /** Exchanges and connections under way, those still connecting included. */
    int active(int index);

    /** Different after each look, so that what was derived from the counts can be derived anew. */
    int look();
}
