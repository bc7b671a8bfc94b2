package io.millrace.proxy.feature.links;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.egress.Link;
import io.millrace.proxy.net.egress.Links;
import io.millrace.proxy.net.egress.SourcePorts;
import io.millrace.proxy.net.socket.EphemeralPorts;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** The traffic of each link to backends, and the port use of its source addresses. */
@NullMarked
final class EgressMetrics {

    private record TrafficOf(Link link) {}

    private record PortsOf(Link link, SourcePorts source) {}

    private EgressMetrics() {}

    /** How to register each group of metrics, by a key that stays equal while the group stays. */
    static Map<Object, Consumer<Registration>> of(Links links) {
        Map<Object, Consumer<Registration>> groups = new LinkedHashMap<>();
        for (Link link : links.all()) {
            groups.put(new TrafficOf(link), metrics -> addTraffic(metrics, link));
            for (SourcePorts source : links.ports(link)) {
                groups.put(new PortsOf(link, source), metrics -> addPorts(metrics, link, source));
            }
        }
        return groups;
    }

    private static void addTraffic(Registration metrics, Link link) {
        Tags tags = Tags.of("link", link.name());
        metrics.counter(
                "millrace.link.sent.bytes", "TCP and UDP payload sent over a link", tags, link, Link::sentBytes);
        metrics.counter(
                "millrace.link.received.bytes",
                "TCP and UDP payload received over a link",
                tags,
                link,
                Link::receivedBytes);
        metrics.gauge(
                "millrace.link.connections",
                "Open backend connections and UDP flows over a link",
                tags,
                link.connections(),
                LongAdder::sum);
        metrics.counter("millrace.link.connects", "Connect attempts over a link", tags, link.connects());
        metrics.counter(
                "millrace.link.connect.failures",
                "Connects that failed or stalled on a link and then succeeded over another",
                tags,
                link.connectFailures());
    }

    private static void addPorts(Registration metrics, Link link, SourcePorts source) {
        Tags tags = Tags.of("link", link.name(), "source", IpLiteral.text(source.address()));
        metrics.gauge(
                "millrace.link.ports.used",
                "Ports of a source address in use for its busiest TCP endpoint, or for UDP if that is more",
                tags,
                source,
                SourcePorts::used);
        metrics.gauge(
                "millrace.link.ports.limit",
                "Size of the kernel's range of source ports",
                tags,
                source,
                unused -> EphemeralPorts.count());
        metrics.counter(
                "millrace.link.ports.exhausted",
                "Connects that found no free port on a source address",
                tags,
                source,
                SourcePorts::exhaustions);
    }
}
