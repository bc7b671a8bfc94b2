package io.millrace.proxy.traffic.l4;

import org.jspecify.annotations.NullMarked;

/** A client connection that can move to the successor in an upgrade. Threading: its worker, between socket events. */
@NullMarked
public interface MovableConnection {

    /** Whether it can move now. False once it has ended. */
    boolean movable();

    /** Ends it in this process, without a log line and unnoticed by its peers. The caller owns the file descriptors. */
    DetachedConnection detach();
}
