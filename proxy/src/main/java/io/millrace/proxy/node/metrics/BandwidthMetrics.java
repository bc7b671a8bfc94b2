package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.bandwidth.BandwidthGroup;
import org.jspecify.annotations.NullMarked;

/** The metrics of a bandwidth group. */
@NullMarked
final class BandwidthMetrics {
    private BandwidthMetrics() {}

    static void add(Registration metrics, BandwidthGroup group) {
        Tags named = Tags.of("group", group.name());
        metrics.gauge(
                "millrace.bandwidth.limit.bytes.per.second",
                "Rate of the bandwidth group, for each direction",
                named,
                group,
                of -> of.bitsPerSecond() / 8.0);
        for (BandwidthGroup.Direction direction : BandwidthGroup.Direction.values()) {
            Tags tags = named.and("direction", Registration.label(direction));
            metrics.counter(
                    "millrace.bandwidth.bytes",
                    "Bytes from clients (in) and to clients (out) that passed the bandwidth group",
                    tags,
                    group,
                    of -> of.passedBytes(direction));
            metrics.gauge(
                    "millrace.bandwidth.throttled.connections",
                    "Connections that wait for their share of the bandwidth group",
                    tags,
                    group,
                    of -> of.throttledConnections(direction));
            metrics.counter(
                    "millrace.bandwidth.dropped.datagrams",
                    "UDP datagrams dropped above the rate of the bandwidth group",
                    tags,
                    group,
                    of -> of.droppedDatagrams(direction));
        }
    }
}
