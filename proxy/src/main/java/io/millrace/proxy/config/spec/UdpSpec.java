package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.UdpConfig;
import io.millrace.proxy.config.schema.DependentDefault;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import java.util.List;

/**
 * The keys of {@code udp} of a listener.
 *
 * <p>Why these defaults: 30 s is what Katran and Maglev keep a flow, longer than a resolver repeats a question and shorter than most
 * games and calls are silent; 10,000 flows take about 45 MiB, most of it of the kernel; a tenth of them is more than a
 * household or an office has behind one address, and it takes ten such clients to fill the table.
 */
final class UdpSpec {
    private static final int MAX_RESPONSES = 1_000_000;
    private static final int MAX_REQUESTS = 1_000_000_000;
    private static final int MOST_FLOWS = 1_000_000;

    private static final Key<Duration> IDLE_TIMEOUT = Key.withDefault(
            "idle-timeout",
            Scalars.duration("100ms", "1d"),
            "30s",
            "End a flow after this long without a datagram in either direction");
    private static final Key<Integer> RESPONSES = Key.withDefault(
            "responses",
            Scalars.wordOrWhole("none", UdpConfig.NO_RESPONSES, 0, MAX_RESPONSES),
            "0",
            "Responses expected per client datagram, after which the flow ends (DNS: 1); none ends it when the"
                    + " client pauses (syslog); 0 allows any number until idle-timeout");
    private static final Key<Integer> REQUESTS = Key.withDefault(
            "requests",
            Scalars.whole(0, MAX_REQUESTS),
            "0",
            "Pick an endpoint again after this many client datagrams; 1 balances each datagram (syslog), 0 never"
                    + " picks again");
    static final Key<Integer> MAX_FLOWS =
            Key.withDefault("max-flows", Scalars.whole(1, MOST_FLOWS), "10000", "Maximum concurrent flows");
    static final Key<Integer> MAX_FLOWS_PER_SOURCE = Key.withDefault(
            "max-flows-per-source",
            Scalars.whole(1, MOST_FLOWS),
            "1000",
            "Maximum concurrent flows per client: an IPv4 address or an IPv6 /64");

    static final Section SECTION = new Section(
                    List.of(IDLE_TIMEOUT, RESPONSES, REQUESTS, MAX_FLOWS, MAX_FLOWS_PER_SOURCE))
            .withDefaults(
                    DependentDefault.ordered(MAX_FLOWS_PER_SOURCE, MAX_FLOWS).onlyIfSet(MAX_FLOWS_PER_SOURCE));

    private UdpSpec() {}

    static UdpConfig build(Values udp) {
        return new UdpConfig(
                udp.of(IDLE_TIMEOUT),
                udp.of(RESPONSES),
                udp.of(REQUESTS),
                udp.of(MAX_FLOWS),
                udp.of(MAX_FLOWS_PER_SOURCE));
    }
}
