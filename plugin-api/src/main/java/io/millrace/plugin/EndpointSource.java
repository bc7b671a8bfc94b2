package io.millrace.plugin;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Finds the endpoints of one pool. */
@NullMarked
@FunctionalInterface
public interface EndpointSource {
    /**
     * Returns the whole set. Millrace calls it at the configured interval, one call at a time. It may block, and is
     * interrupted after the configured timeout.
     *
     * @throws Exception if the set is unknown; the pool then keeps its endpoints
     */
    List<Endpoint> endpoints() throws Exception;

    /** Called once, when no configuration uses it any more. It is interrupted after 3 seconds. */
    default void close() throws Exception {}
}
