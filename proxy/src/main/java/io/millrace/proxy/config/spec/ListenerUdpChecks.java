package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Values;
import java.util.Set;

/** The rules of listeners for datagrams, and of keys that are for them alone. */
final class ListenerUdpChecks {
    private final Reading reading;
    private final Set<String> tlsPools;
    private final Set<String> proxyPools;

    ListenerUdpChecks(Reading reading, Set<String> tlsPools, Set<String> proxyPools) {
        this.reading = reading;
        this.tlsPools = tlsPools;
        this.proxyPools = proxyPools;
    }

    void check(Values listener, Protocol protocol) {
        if (protocol == Protocol.UDP) {
            ListenerSpec.CONNECTIONS_ONLY.forEach(key -> refuseConnectionsOnly(listener, key));
            checkPool(listener.located(ListenerSpec.POOL));
            checkFlows(listener.of(ListenerSpec.UDP));
        } else if (listener.says(ListenerSpec.UDP)) {
            reading.refuse(
                    listener.located(ListenerSpec.UDP).spot(),
                    "udp is for udp listeners (expected: protocol udp, or the key left out)");
        }
    }

    private void refuseConnectionsOnly(Values listener, Key<?> key) {
        if (listener.says(key)) {
            Refused refused =
                    new Refused("key of connections", "the key left out; those of a udp listener are under udp");
            reading.refuse(listener.located(key).spot(), refused, key.name());
        }
    }

    private void checkPool(Located<String> pool) {
        if (pool == null || pool.value() == null) {
            return;
        }
        if (tlsPools.contains(pool.value())) {
            refusePool(pool, "tls", "a pool without tls");
        }
        if (proxyPools.contains(pool.value())) {
            refusePool(pool, "proxy-protocol: v1", "v2, because version 1 is for TCP only");
        }
    }

    private void refusePool(Located<String> pool, String key, String expected) {
        Refused refused = new Refused("datagrams to a pool with " + key, expected);
        reading.refuse(pool.spot(), refused, pool.value());
    }

    private void checkFlows(Values udp) {
        Integer flows = udp == null ? null : udp.of(UdpSpec.MAX_FLOWS);
        Integer perSource =
                udp == null || !udp.says(UdpSpec.MAX_FLOWS_PER_SOURCE) ? null : udp.of(UdpSpec.MAX_FLOWS_PER_SOURCE);
        if (flows != null && perSource != null && perSource > flows) {
            reading.refuse(
                    udp.located(UdpSpec.MAX_FLOWS_PER_SOURCE).spot(),
                    "max-flows-per-source " + perSource + " above max-flows " + flows
                            + " (expected: at most max-flows)");
        }
    }
}
