package io.millrace.proxy.traffic.client;

import org.jspecify.annotations.NullMarked;

/** One client connection, as a {@link ConnectionFilter} sees it. Threading: its worker. */
@NullMarked
public interface SelectableConnection extends Disconnectable {

    /** Whether the filter selects the connection, or a request on it. */
    boolean matches(ConnectionFilter filter);

    /** Ends the connection, or only the selected requests. The filter {@link #matches}. */
    void endSelected(ConnectionFilter filter);

    @Override
    default int disconnect(ConnectionFilter filter) {
        if (!matches(filter)) {
            return 0;
        }
        endSelected(filter);
        return 1;
    }
}
