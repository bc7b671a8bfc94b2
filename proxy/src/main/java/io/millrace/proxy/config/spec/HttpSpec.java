package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.ForwardedConfig;
import io.millrace.proxy.config.HttpTimeouts;
import io.millrace.proxy.config.ListenerLimits;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.config.value.NetworkList;
import java.time.Duration;
import java.util.List;

/** The keys of {@code timeouts}, {@code limits} and {@code forwarded} of a listener. */
final class HttpSpec {
    private static final String MIN_WAIT = "1ms";
    private static final String MAX_WAIT = "24h";
    private static final int MAX_HEAD_BYTES = 1024 * 1024;
    private static final int MAX_TRUSTED_PROXIES = 1000;

    private static final Key<Duration> REQUEST_HEAD = Key.withDefault(
            "request-head",
            Scalars.duration(MIN_WAIT, MAX_WAIT),
            "10s",
            "Timeout from the first byte of a request to the end of its headers");
    private static final Key<Duration> REQUEST_BODY = Key.withDefault(
            "request-body",
            Scalars.duration(MIN_WAIT, MAX_WAIT),
            "60s",
            "Grace period for a request body before min-body-rate applies");
    private static final Key<Duration> CLIENT_IDLE = Key.withDefault(
            "client-idle",
            Scalars.duration(MIN_WAIT, MAX_WAIT),
            "60s",
            "Keep-alive timeout for a client connection with no request");
    private static final Key<Duration> REQUEST = Key.withDefault(
            "request",
            Scalars.offOrDuration(MIN_WAIT, MAX_WAIT),
            "off",
            "Timeout for a whole request and its response");

    private static final Key<Duration> TUNNEL_DRAIN = Key.withDefault(
            "tunnel-drain",
            Scalars.duration("0s", MAX_WAIT),
            "5m",
            "Grace period for upgraded connections (WebSocket) when their listener or address is removed, or their"
                    + " client is no longer admitted. Shutdown uses node.shutdown-grace");
    private static final Key<Duration> ABORT_ON_CLOSE = Key.withDefault(
            "abort-on-close",
            Scalars.onOffOrDuration("500ms", "250ms", MAX_WAIT),
            "500ms",
            "An HTTP/1 client that closes this long after its request cancels it. An earlier close is a half-close");

    static final Key<Integer> HEAD = Key.withDefault(
            "head",
            Scalars.size("1KiB", "1MiB"),
            "64KiB",
            "Maximum size of the request line and headers together (http only)");
    static final Key<Integer> TARGET = Key.withDefault(
            "target",
            Scalars.size("64", "1MiB"),
            "16KiB",
            "Maximum size of the request target (URI); at most head (http only)");
    private static final Key<Integer> FIELDS =
            Key.withDefault("fields", Scalars.whole(1, 1000), "100", "Maximum number of request headers (http only)");
    private static final Key<Integer> PIPELINE_DEPTH = Key.withDefault(
            "pipeline-depth",
            Scalars.whole(1, 1000),
            "32",
            "Maximum pipelined requests read ahead of their responses (http only)");
    private static final Key<Integer> BUFFER = Key.withDefault(
            "buffer", Scalars.size("4KiB", "16MiB"), "64KiB", "Bytes buffered for a slow reader, in each direction");
    private static final Key<Integer> MIN_BODY_RATE = Key.withDefault(
            "min-body-rate",
            Scalars.size("0", "1GiB"),
            "500",
            "Minimum request body rate in bytes per second; 0 for no minimum (http only)");

    private static final Key<List<Located<Cidr>>> TRUSTED_PROXIES = Key.optional(
            "trusted-proxies",
            NetworkList.ofBlocks(0, MAX_TRUSTED_PROXIES),
            "none",
            "Clients whose X-Forwarded headers are kept and appended to. For other clients, headers about the address and URL, such as X-Real-IP, are replaced or removed");
    private static final Key<Boolean> FOR =
            Key.withDefault("for", Scalars.bool(), "true", "Send X-Forwarded-For, the client's address");
    private static final Key<Boolean> PROTO =
            Key.withDefault("proto", Scalars.bool(), "true", "Send X-Forwarded-Proto, http or https");
    private static final Key<Boolean> HOST = Key.withDefault(
            "host", Scalars.bool(), "true", "Send X-Forwarded-Host, the host that the client requested");
    private static final Key<Boolean> REQUEST_ID =
            Key.withDefault("request-id", Scalars.bool(), "true", "Send X-Request-Id, a unique request ID");

    /** What means nothing for tcp. */
    static final List<Key<?>> HTTP_LIMITS = List.of(HEAD, TARGET, FIELDS, PIPELINE_DEPTH, MIN_BODY_RATE);

    static final Section TIMEOUTS =
            new Section(List.of(REQUEST_HEAD, REQUEST_BODY, CLIENT_IDLE, REQUEST, TUNNEL_DRAIN, ABORT_ON_CLOSE));
    static final Section LIMITS = new Section(List.of(HEAD, TARGET, FIELDS, PIPELINE_DEPTH, BUFFER, MIN_BODY_RATE))
            .withDefaults(HttpSpec::headFollowsTarget);
    static final Section FORWARDED = new Section(List.of(TRUSTED_PROXIES, FOR, PROTO, HOST, REQUEST_ID));

    private HttpSpec() {}

    /** A target above the default head raises it, keeping the room that the defaults leave for headers. */
    private static Values headFollowsTarget(Values limits) {
        Integer target = limits.of(TARGET);
        if (target == null || target <= HEAD.defaultValue()) {
            return limits;
        }
        int headers = HEAD.defaultValue() - TARGET.defaultValue();
        return limits.withDefault(HEAD, Math.min(target + headers, MAX_HEAD_BYTES));
    }

    static HttpTimeouts timeouts(Values timeouts) {
        return new HttpTimeouts(
                timeouts.of(REQUEST_HEAD),
                timeouts.of(REQUEST_BODY),
                timeouts.of(CLIENT_IDLE),
                timeouts.of(REQUEST),
                timeouts.of(TUNNEL_DRAIN),
                timeouts.of(ABORT_ON_CLOSE));
    }

    static ListenerLimits limits(Values limits) {
        return new ListenerLimits(
                limits.of(HEAD),
                limits.of(TARGET),
                limits.of(FIELDS),
                limits.of(PIPELINE_DEPTH),
                limits.of(BUFFER),
                limits.of(MIN_BODY_RATE));
    }

    static ForwardedConfig forwarded(Values forwarded) {
        return new ForwardedConfig(
                forwarded.items(TRUSTED_PROXIES).stream().map(Located::value).toList(),
                forwarded.of(FOR),
                forwarded.of(PROTO),
                forwarded.of(HOST),
                forwarded.of(REQUEST_ID));
    }
}
