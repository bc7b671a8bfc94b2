package io.millrace.proxy.feature.forwarding;

import static io.millrace.proxy.feature.forwarding.ForwardingLab.DIRECT6;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.NAT4;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.config;
import static io.millrace.proxy.feature.forwarding.ForwardingLab.name;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Meter;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.report.EndpointReport;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.feature.capacity.LoadSampler;
import io.millrace.proxy.feature.forwarding.ForwardingLab.Client;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.admin.Reporter;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The kernel's counts reach the status and the metrics. */
@Timeout(180)
@ExtendWith(OwnNetwork.class)
class ForwardingFiguresIT {
    private static final List<Service> TCP = List.of(NAT4, DIRECT6);

    private static final List<Service> ALL = List.of(NAT4, DIRECT6, ForwardingLab.UDP.get(0));

    @Test
    @Tag("lab")
    void forwardedClientsCountLikeRelayedOnes(@TempDir Path directory) throws Exception {
        try (ForwardingLab lab = new ForwardingLab(null)) {
            Node node = lab.start(0, config(ALL, "", ""));
            lab.connect(ALL, 3, 'a');
            await(node, 9, "endpoint.in.flight");
            await(node, 9, "endpoint.connections.open");
            await(node, 9, "forwarding.connections");
            await(node, 6, "listener.connections.open");
            await(node, 6, "listener.connections.accepted");
            await(node, 3, "udp.flows.open");
            await(node, 9, "listener.outcomes", "outcome", "served");
            await(node, 9, "pool.outcomes", "outcome", "served");
            for (Service service : ALL) {
                PoolReport pool = new Reporter(node, null).poolOrNull(name(service));
                EndpointReport endpoint = pool.endpoints().get(0);
                assertThat(endpoint).extracting("inFlight", "exchanges", "ok").containsExactly(3, 3L, 3L);
                assertThat(endpoint.sentBytes()).isGreaterThan(300);
                assertThat(endpoint.receivedBytes() > 300).isEqualTo(service.mode() == Mode.NAT);
            }
            for (Pool pool : node.inForce().pools()) {
                assertThat(pool.picksByTier()).startsWith(3, 0);
                Traffic forBalancing = pool.endpoints().get(0).traffic();
                assertThat(forBalancing.inFlight() + forBalancing.ok()).isZero();
            }
            assertThat(new LoadSampler(0).sample(node.inForce().pools(), 0).values())
                    .extracting("connections")
                    .containsExactly(3.0, 3.0, 3.0);
            assertThat(node.inForce()
                            .forwardingNoteOrNull(listener -> listener.pool().equals("nat-tcp4")))
                    .contains("(nat-tcp4)");
            assertThat(losses(lab, config(ALL, "", ""))).isEmpty();
            assertThat(losses(lab, config(ALL, "", "").replace("forwarding: direct", "forwarding: nat")))
                    .singleElement()
                    .asString()
                    .contains("direct-tcp6", "reset", "(3 now)");
            assertDocumented(node);
        }
    }

    @Test
    @Tag("forwarding")
    void gaugesReturnToZero(@TempDir Path directory) throws Exception {
        String config = config(ALL, "", "");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            Node node = lab.start(0, config);
            List<Client> clients = lab.connect(ALL, 3, 'a');
            await(node, 9, "endpoint.in.flight");
            Endpoint removed = node.inForce().pools().get(0).endpoints().get(0);

            lab.reload(0, config.replaceFirst("10.9.0.21:7000", "10.9.0.21:7001"));
            lab.await(
                    0,
                    state -> !state.service().equals(NAT4)
                            || !state.endpoints().get(0).inPool());
            assertThat(removed.inFlight()).isZero();
            await(node, 6, "endpoint.in.flight");
            await(node, 6, "listener.connections.open");

            lab.reload(0, config);
            await(node, 9, "endpoint.in.flight");
            lab.reload(0, config.replaceAll("forwarding: \\w+,", ""));
            await(node, 6, "endpoint.in.flight");
            await(node, 0, "udp.flows.open");

            clients.forEach(Client::close);
            await(node, 0, "endpoint.in.flight");
            await(node, 0, "endpoint.connections.open");
            await(node, 0, "listener.connections.open");
            Poll.until(
                    () -> "nat has ended",
                    () -> !node.inForce().listeners().get(0).listener().forwards());
            assertThat(node.meters().find("millrace.forwarding.active").meters())
                    .isEmpty();
        }
    }

    @Test
    @Tag("forwarding")
    void rejectedClientsAreNotServed(@TempDir Path directory) throws Exception {
        String config = config(TCP, "", "");
        try (ForwardingLab lab = new ForwardingLab(null)) {
            Node node = lab.start(0, config(TCP, "access: { allow: [ 192.0.2.0/24 ] },", ""));
            lab.connect(TCP, 2, '!');
            await(node, 4, "listener.outcomes", "outcome", "refused");

            // The health check passes, but nothing listens on this port.
            lab.stop(0);
            node = lab.start(0, config.replace(":7000", ":7005"));
            List<Service> closed = TCP.stream()
                    .map(each -> new Service(each.mode(), true, new InetSocketAddress(each.ip(), 7005)))
                    .toList();
            lab.connect(closed, 2, '!');
            await(node, 4, "listener.outcomes", "outcome", "failed");
            await(node, 4, "endpoint.connects.failed");
            await(node, 0, "listener.outcomes", "outcome", "served");

            lab.reload(
                    0,
                    config.replace(":7000", ":7001")
                            .replaceAll("\\[ (\"\\S*\") ]", "[ { address: $1, state: maintenance } ]"));
            lab.await(0, state -> state.forwarding() && !state.retired());
            lab.connect(List.of(new Service(Mode.NAT, true, new InetSocketAddress(NAT4.ip(), 7001))), 3, '!');
            await(node, 3, "pool.unavailable");
            await(node, 7, "pool.outcomes", "outcome", "failed");
        }
    }

    private static List<String> losses(ForwardingLab lab, String next) {
        return lab.part(0).losses(((ConfigReader.Valid) ConfigReader.read("next.yaml", next)).config());
    }

    private static void assertDocumented(Node node) throws IOException {
        assertThat(Files.readAllLines(Path.of("../docs/reference/METRICS.md")))
                .filteredOn(line -> line.startsWith("| `millrace_forwarding_"))
                .hasSameElementsAs(node.meters().getMeters().stream()
                        .map(Meter::getId)
                        .filter(id -> id.getName().startsWith("millrace.forwarding."))
                        .map(id -> "| `%s%s` | %s | %s |"
                                .formatted(
                                        id.getName().replace('.', '_'),
                                        id.getType() == Meter.Type.COUNTER ? "_total" : "",
                                        Registration.label(id.getType()),
                                        id.getDescription()))
                        .toList());
    }

    private static void await(Node node, double expected, String metric, String... tags) {
        DoubleSupplier sum = () -> node.meters().get("millrace." + metric).tags(tags).meters().stream()
                .mapToDouble(meter -> meter.measure().iterator().next().getValue())
                .sum();
        Poll.until(
                () -> metric + " is " + expected + ", not " + sum.getAsDouble(), () -> sum.getAsDouble() == expected);
    }
}
