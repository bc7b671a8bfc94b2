package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.EndpointLimits;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The pool keys that make up {@link EndpointLimits}. */
@NullMarked
final class EndpointLimitsSpec {

    private static final Key<Integer> PER_ENDPOINT = Key.required(
            "per-endpoint",
            Scalars.whole(1, 1_000_000),
            "Maximum concurrent HTTP requests and TCP connections at each endpoint, from this node");
    private static final Key<Integer> QUEUE = Key.withDefault(
            "queue",
            Scalars.whole(0, 1_000_000),
            "1000",
            "Maximum requests and connections that wait for an endpoint. Further ones get 503 or are closed");
    private static final Key<Duration> QUEUE_TIMEOUT = Key.withDefault(
            "queue-timeout", Scalars.duration("1ms", "24h"), "10s", "Longest wait in the queue, then 503 or a close");

    static final Key<Values> LIMITS = Key.optional(
            "limits",
            new Section(List.of(PER_ENDPOINT, QUEUE, QUEUE_TIMEOUT)),
            "none",
            "Concurrency limit for each endpoint, with a queue for the excess (not for udp)");

    private EndpointLimitsSpec() {}

    static @Nullable EndpointLimits build(Values pool) {
        Values limits = pool.of(LIMITS);
        return limits == null
                ? null
                : new EndpointLimits(limits.of(PER_ENDPOINT), limits.of(QUEUE), limits.of(QUEUE_TIMEOUT));
    }
}
