package io.millrace.proxy.traffic.client;

import org.jspecify.annotations.NullMarked;

/** Client traffic that a {@link ConnectionFilter} can end. Threading: its worker. */
@NullMarked
public interface Disconnectable {

    /** Ends what the filter selects. Returns the number of connections or flows that were affected. */
    int disconnect(ConnectionFilter filter);
}
