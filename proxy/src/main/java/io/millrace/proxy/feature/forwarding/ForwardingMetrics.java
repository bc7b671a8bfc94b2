package io.millrace.proxy.feature.forwarding;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.feature.forwarding.ForwardingReport.ForwardedAddress;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.NullMarked;

/** The metrics of one service. Its traffic is in those of its listener, pool and endpoints. */
@NullMarked
record ForwardingMetrics(ForwardingPart part, Service service, String listener) implements Consumer<Registration> {
    @Override
    public void accept(Registration metrics) {
        Tags tags = Tags.of(
                "listener",
                listener,
                "address",
                IpLiteral.textWithPort(service.address()),
                "mode",
                Registration.label(service.mode()));
        metrics.gauge(
                "millrace.forwarding.active",
                "1 if the rules are in the kernel, else 0",
                tags,
                part,
                read(of -> of.active() ? 1 : 0));
        metrics.gauge(
                "millrace.forwarding.failing",
                "1 if a kernel operation failed in the last 5 s, else 0",
                tags,
                part,
                read(of -> of.failure() == null ? 0 : 1));
        metrics.gauge(
                "millrace.forwarding.connections",
                "Open flows whose last packet passed this node",
                tags,
                part,
                read(ForwardedAddress::connections));
        metrics.gauge(
                "millrace.forwarding.copies",
                "Open flows of other nodes that this node can take over",
                tags,
                part,
                read(ForwardedAddress::copies));
        metrics.gauge(
                "millrace.forwarding.sessions",
                "Entries of the source affinity table",
                tags,
                part,
                read(ForwardedAddress::sessions));
        metrics.gauge(
                "millrace.forwarding.peers",
                "Nodes that this node exchanges flows with",
                tags,
                part,
                read(of -> of.peers().size()));
        metrics.counter(
                "millrace.forwarding.omitted",
                "Times a limit kept a flow or session from being recorded",
                tags,
                part,
                read(ForwardedAddress::omitted));
        metrics.counter(
                "millrace.forwarding.restores",
                "Times the table was restored after another program changed it",
                tags,
                part,
                read(ForwardedAddress::restores));
    }

    private ToDoubleFunction<ForwardingPart> read(ToDoubleFunction<ForwardedAddress> value) {
        return from -> from.states().stream()
                .filter(state -> state.service().equals(service))
                .map(ForwardedAddress::of)
                .mapToDouble(value)
                .sum();
    }
}
