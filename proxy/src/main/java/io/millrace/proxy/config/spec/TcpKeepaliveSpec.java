package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code tcp-keepalive} keys of listeners and pools. By default the first probe comes sooner than NAT gateways and firewalls
 * usually drop an idle connection, and a dead peer is detected after five minutes.
 */
@NullMarked
final class TcpKeepaliveSpec {
    /** Linux accepts up to 32,767 seconds and 127 probes. */
    private static final ScalarType<Duration> SECONDS = Scalars.duration("1s", "9h");

    private static final Key<Duration> IDLE =
            Key.withDefault("idle", SECONDS, "60s", "Idle time before the first keepalive probe");
    private static final Key<Duration> INTERVAL =
            Key.withDefault("interval", SECONDS, "30s", "Time between keepalive probes");
    private static final Key<Integer> COUNT = Key.withDefault(
            "count", Scalars.whole(1, 127), "8", "Unanswered probes after which the connection is closed");

    static final Key<Values> OF_LISTENER = key("TCP keepalive on client connections (all but udp)");
    static final Key<Values> OF_POOL = key("TCP keepalive on connections to endpoints");

    private TcpKeepaliveSpec() {}

    private static Key<Values> key(String doc) {
        return new Key<>(
                "tcp-keepalive", new OffOr(new Section(List.of(IDLE, INTERVAL, COUNT))), false, Values.NONE, null, doc);
    }

    /** Builds the settings of a section; null stands for {@code off}. */
    static TcpKeepalive build(@Nullable Values keepalive) {
        if (keepalive == null) {
            return TcpKeepalive.OFF;
        }
        return new TcpKeepalive(seconds(keepalive.of(IDLE)), seconds(keepalive.of(INTERVAL)), keepalive.of(COUNT));
    }

    private static int seconds(Duration duration) {
        return (int) duration.toSeconds();
    }
}
