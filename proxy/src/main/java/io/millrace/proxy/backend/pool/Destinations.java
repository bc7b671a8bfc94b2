package io.millrace.proxy.backend.pool;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A route's action, as a waiting client asks it whether the route still leads to the client's pool. */
@NullMarked
public interface Destinations {

    /** The pools that it may choose. */
    List<PoolRef> pools();
}
