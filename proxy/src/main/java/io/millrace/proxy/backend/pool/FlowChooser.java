package io.millrace.proxy.backend.pool;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A route's action, as a udp listener uses it. Threading: any worker. */
@NullMarked
public interface FlowChooser extends Destinations {

    /** The same pool for every datagram of the flow that has this hash. Null to drop them. */
    @Nullable
    Pool poolOfFlow(int hash);
}
