package io.millrace.proxy.backend.upstream;

import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** A client connection, or something that a worker shares, whose traffic goes to endpoints. Threading: its worker. */
@NullMarked
public interface EndpointUser {

    /**
     * Ends all its traffic to the endpoints that it has to {@code leave}. What has not been sent yet, or may be retried, goes to
     * another endpoint.
     *
     * @param down whether they have failed, so that the end counts as their failure
     */
    void disconnectFrom(Predicate<Endpoint> leave, boolean down);
}
