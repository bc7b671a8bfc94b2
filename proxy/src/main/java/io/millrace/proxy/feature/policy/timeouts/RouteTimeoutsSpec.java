package io.millrace.proxy.feature.policy.timeouts;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyType;
import io.millrace.proxy.traffic.policy.RouteTimeouts;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** The keys of a route's {@code timeouts}. */
@NullMarked
public final class RouteTimeoutsSpec extends PolicyType<Values, RouteTimeoutsConfig> {

    private static final Key<Duration> REQUEST =
            Key.optional("request", offOrDuration(), "the listener's", "Timeout for a whole request and its response");
    private static final Key<Duration> RESPONSE_HEAD = Key.optional(
            "response-head",
            Scalars.duration("1ms", "24h"),
            "the pool's",
            "Timeout from the end of a request to the end of its response headers");
    private static final Key<Duration> STREAM_IDLE = Key.optional(
            "stream-idle", offOrDuration(), "the pool's", "The longest time without data in either direction");
    private static final Key<Duration> TUNNEL_IDLE = Key.optional(
            "tunnel-idle", offOrDuration(), "the pool's", "Idle timeout for an upgraded connection such as WebSocket");

    private static final Key<Values> KEY = Key.optional(
            "timeouts",
            new Section(List.of(REQUEST, RESPONSE_HEAD, STREAM_IDLE, TUNNEL_IDLE)),
            "none",
            "Timeouts that replace those of the listener and the pool; off lifts all four (http only)");

    public RouteTimeoutsSpec() {
        super(KEY, Phase.FORWARDING, Merge.ROUTE_ONLY);
    }

    private static ScalarType<Duration> offOrDuration() {
        ScalarType<Duration> type = Scalars.offOrDuration("1ms", "24h");
        return new ScalarType<>(
                type.expected(),
                type.tags(),
                type.form(),
                text -> Objects.requireNonNullElse(type.parse().value(text), Duration.ZERO));
    }

    @Override
    public RouteTimeoutsConfig build(Values timeouts) {
        return new RouteTimeoutsConfig(
                timeouts.of(REQUEST), timeouts.of(RESPONSE_HEAD), timeouts.of(STREAM_IDLE), timeouts.of(TUNNEL_IDLE));
    }

    @Override
    public RouteTimeoutsConfig off() {
        return new RouteTimeoutsConfig(Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ZERO);
    }

    @Override
    public void compile(RouteTimeoutsConfig config, PolicyContext context, PlanBuilder plan) {
        PolicyCounter expired = context.scope().counter("timeouts", "expired");
        plan.timeouts(new RouteTimeouts(
                config.request(), config.responseHead(), config.streamIdle(), config.tunnelIdle(), expired));
    }
}
