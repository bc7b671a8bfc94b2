package io.millrace.proxy.backend.upstream;

import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** A client connection, or something that a worker shares, whose traffic goes to endpoints. Threading: its worker. */
@NullMarked
public interface EndpointUser {

    /**
     * Ends all its traffic to the endpoints that are {@code down}. What has not been sent yet, or may be retried, goes to another
     * endpoint.
     */
    void disconnectFrom(Predicate<Endpoint> down);
}
