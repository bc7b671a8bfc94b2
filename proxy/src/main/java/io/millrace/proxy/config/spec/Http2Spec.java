package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.Http2Config;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import java.util.List;

/** The keys of {@code http2} of a listener. */
final class Http2Spec {
    /** Whether HTTP/2 is spoken; auto is on where a client can choose it, which is over TLS. */
    private enum Enabled {
        AUTO,
        ON,
        OFF
    }

    private static final Key<Enabled> ENABLED = Key.withDefault(
            "enabled",
            Scalars.oneOf(Enabled.class),
            "auto",
            "Accept HTTP/2; auto enables it for https (by ALPN), on also for http (h2c with prior knowledge)");
    private static final Key<Integer> MAX_STREAMS = Key.withDefault(
            "max-streams", Scalars.whole(1, 10_000), "100", "Maximum concurrent streams per connection");
    private static final Key<Integer> WINDOW = Key.withDefault(
            "window",
            Scalars.size("16KiB", "16MiB"),
            "64KiB",
            "Initial flow-control window for each request body. It grows to 4MiB, unless it is below the default");
    private static final Key<Integer> MAX_REQUESTS = Key.withDefault(
            "max-requests",
            Portions.offOrWhole(1, 1_000_000_000),
            "off",
            "Close a connection gracefully after this many requests");
    private static final Key<Duration> MAX_AGE = Key.withDefault(
            "max-age", Scalars.offOrDuration("1s", "30d"), "off", "Close a connection gracefully at this age");

    static final Section SECTION = new Section(List.of(ENABLED, MAX_STREAMS, WINDOW, MAX_REQUESTS, MAX_AGE));

    private Http2Spec() {}

    /** Turns HTTP/2 on for plain text too, unless {@code enabled} is given. */
    static Values enabledByDefault(Values http2, Spot spot) {
        return http2.says(ENABLED) ? http2 : http2.with(ENABLED, new Located<>(Enabled.ON, spot));
    }

    static Http2Config build(Values http2, Protocol protocol) {
        Enabled enabled = http2.of(ENABLED);
        boolean on = enabled == Enabled.ON || (enabled == Enabled.AUTO && protocol == Protocol.HTTPS);
        return new Http2Config(
                on && protocol.speaksHttp(),
                http2.of(MAX_STREAMS),
                http2.of(WINDOW),
                http2.of(MAX_REQUESTS),
                http2.of(MAX_AGE));
    }
}
