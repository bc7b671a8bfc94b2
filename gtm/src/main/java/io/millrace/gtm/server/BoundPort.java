package io.millrace.gtm.server;

import org.jspecify.annotations.NullMarked;

/** One or more bound sockets. The thread that reconfigures the server calls all methods. */
@NullMarked
interface BoundPort {

    /** Begins to serve. Until then, queries wait in the kernel. */
    void start();

    /** From now on another process may have the same sockets, which a close here must leave intact. */
    default void markShared() {}

    /** As {@link #close}, but need not wait. */
    default void stop() {
        close();
    }

    /** Returns once the address is free. */
    void close();
}
