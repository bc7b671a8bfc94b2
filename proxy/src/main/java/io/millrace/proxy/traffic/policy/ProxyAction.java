package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.backend.pool.Destinations;
import io.millrace.proxy.backend.pool.Pool;
import org.jspecify.annotations.NullMarked;

/** An action that sends the request to a backend. */
@NullMarked
public non-sealed interface ProxyAction extends Action, Destinations {

    Pool pool(Request request);
}
