package io.millrace.proxy.backend.upstream;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * One worker's idle connections to one endpoint that are each reserved for one client. They are listed here only so that
 * they can be closed when the endpoint goes down or leaves the configuration.
 *
 * <p>Threading: that worker. Limits: each client connection bounds its own entries.
 */
@NullMarked
public final class ReservedUpstreams {

    /** An idle connection that only its client may use. */
    public interface Reserved {
        /** Closes the connection, which removes itself from the list. */
        void closeIdle();
    }

    private final Set<Reserved> connections = new HashSet<>();

    public void add(Reserved connection) {
        connections.add(connection);
    }

    public void remove(Reserved connection) {
        connections.remove(connection);
    }

    void closeAll() {
        List.copyOf(connections).forEach(Reserved::closeIdle);
    }
}
