package io.millrace.proxy.config;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The policy {@code timeouts} of a route. A null keeps the pool's or listener's timeout, and zero switches it off. */
@NullMarked
public record RouteTimeoutsConfig(
        @Nullable Duration request,
        @Nullable Duration responseHead,
        @Nullable Duration streamIdle,
        @Nullable Duration tunnelIdle)
        implements PolicyConfig {

    static final RouteTimeoutsConfig OFF =
            new RouteTimeoutsConfig(Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ZERO);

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

    static final Key<Values> KEY = Key.optional(
            "timeouts",
            new Section(List.of(REQUEST, RESPONSE_HEAD, STREAM_IDLE, TUNNEL_IDLE)),
            "none",
            "Timeouts that replace those of the listener and the pool; off lifts all four (http only)");

    private static ScalarType<Duration> offOrDuration() {
        ScalarType<Duration> type = Scalars.offOrDuration("1ms", "24h");
        return new ScalarType<>(
                type.expected(),
                type.tags(),
                type.form(),
                text -> Objects.requireNonNullElse(type.parse().value(text), Duration.ZERO));
    }

    static PolicyConfig build(Values timeouts) {
        return new RouteTimeoutsConfig(
                timeouts.of(REQUEST), timeouts.of(RESPONSE_HEAD), timeouts.of(STREAM_IDLE), timeouts.of(TUNNEL_IDLE));
    }

    @Override
    public String describe() {
        StringJoiner parts = new StringJoiner(", ", "timeouts: ", "");
        describe(parts, REQUEST, request);
        describe(parts, RESPONSE_HEAD, responseHead);
        describe(parts, STREAM_IDLE, streamIdle);
        describe(parts, TUNNEL_IDLE, tunnelIdle);
        return parts.toString();
    }

    private static String text(Duration timeout) {
        return timeout.toMillis() % 1000 == 0 ? timeout.toSeconds() + "s" : timeout.toMillis() + "ms";
    }

    private static void describe(StringJoiner parts, Key<Duration> key, @Nullable Duration timeout) {
        if (timeout != null) {
            parts.add(key.name() + " " + (timeout.isZero() ? "off" : text(timeout)));
        }
    }
}
