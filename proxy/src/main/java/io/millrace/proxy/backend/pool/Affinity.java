package io.millrace.proxy.backend.pool;

/** How clients of a pool stay with the endpoint that they were given. Threading: immutable. */
public sealed interface Affinity permits CookieAffinity, TableAffinity {

    /** Whether it is an error when a client's endpoint cannot be used, rather than a reason to give it another one. */
    boolean failsWhenDown();
}
