package io.millrace.proxy.traffic.client;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.tally.Tally;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Counts an outcome at each place that the request, connection or flow has reached. Threading: any thread. */
@NullMarked
public final class ClientOutcome {

    private ClientOutcome() {}

    public static void count(
            Cause cause,
            OutcomeCounts listener,
            @Nullable Tally route,
            @Nullable Pool pool,
            @Nullable Endpoint endpoint) {
        listener.add(cause);
        if (route != null) {
            route.outcomes().add(cause);
        }
        if (pool != null) {
            pool.counters().outcomes().add(cause);
        }
        if (endpoint != null && cause.concernsEndpoint()) {
            endpoint.tally().outcomes().add(cause);
        }
    }
}
