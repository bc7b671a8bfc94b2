package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code udp.requests} spreads the datagrams of one client over the endpoints. */
@ExtendWith(CleanState.class)
class UdpRequestsIT {
    private final List<UdpBackend> backends = new ArrayList<>();
    private TestNode node;
    private UdpClient client;

    @BeforeEach
    void startBackends() throws IOException {
        for (String name : List.of("a", "b", "c")) {
            backends.add(UdpBackend.start(name));
        }
    }

    @AfterEach
    void close() {
        client.close();
        node.close();
        backends.forEach(UdpBackend::close);
    }

    @Test
    void oneSenderIsSpreadEvenlyOverOneFlowForEachEndpoint() throws Exception {
        backends.forEach(backend -> backend.answers(0));
        start("requests: 1", "");

        for (int sent = 30; sent <= 300; sent += 30) {
            for (int i = 0; i < 30; i++) {
                client.send("line");
            }
            awaitReceived(sent);
        }

        assertThat(backends)
                .allSatisfy(backend -> assertThat(backend.received()).isBetween(95, 105));
        assertThat(node.meter("millrace.udp.flows.opened")).isEqualTo(3);
    }

    @Test
    void anEndpointIsPickedAgainAfterTheGivenNumberOfDatagrams() throws Exception {
        start("requests: 4", "balance: round-robin,");

        assertThat(responders(24)).matches("((.)\\2{3}(?!\\2)){6}").contains("a", "b", "c");
    }

    @Test
    void responsesArriveAfterTheClientHasMovedOn() throws Exception {
        backends.forEach(backend -> backend.answers(2));
        start("requests: 1, responses: 2", "balance: round-robin,");

        List<String> responses = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            client.send("q");
        }
        for (int i = 0; i < 6; i++) {
            responses.add(client.receive());
        }

        assertThat(responses).containsExactlyInAnyOrder("a:q", "a:q", "b:q", "b:q", "c:q", "c:q");
        Await.until("all flows to end", () -> node.meter("millrace.udp.flows.open") == 0);
    }

    @Test
    void noDatagramIsLostAtTheFlowLimit() throws Exception {
        start("requests: 1, max-flows-per-source: 2", "");

        assertThat(responders(30).chars().distinct()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "affinity: { table: { on: source } },",
                "balance: maglev, hash: { on: source, bounded-load: off },"
            })
    void affinityToTheSourceAddressWins(String pool) throws Exception {
        start("requests: 1", pool);

        assertThat(responders(12).chars().distinct()).hasSize(1);
    }

    @Test
    @ExpectedLog("ENDPOINT_EJECTED")
    void anEndpointThatGoesAwayCountsAsFailed() throws Exception {
        start("requests: 1", "balance: round-robin,");
        assertThat(responders(3)).contains("a");
        backends.get(0).close();

        Await.until("a flow to lose its endpoint", () -> {
            try {
                client.send("line");
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            return node.meter("millrace.udp.flows.ended", "reason", "endpoint_lost") > 0;
        });

        assertThat(node.meter("millrace.endpoint.connects.failed")).isPositive();
    }

    private void start(String udp, String pool) throws Exception {
        String endpoints = backends.stream().map(UdpBackend::endpoint).collect(Collectors.joining(", "));
        node = TestNode.start("""
                listeners: [ { name: syslog, bind: "127.0.0.1:0", protocol: udp, pool: app, udp: { %s } } ]
                pools: [ { name: app, %s zones: [ { name: z, endpoints: [ %s ] } ] } ]
                """.formatted(udp, pool, endpoints));
        client = UdpClient.of(node.address("syslog"));
    }

    /** The names of the backends that answer {@code count} datagrams, one letter each. */
    private String responders(int count) throws IOException {
        StringBuilder names = new StringBuilder();
        for (int i = 0; i < count; i++) {
            names.append(client.ask("q").charAt(0));
        }
        return names.toString();
    }

    private void awaitReceived(int total) {
        Await.until(
                total + " datagrams",
                () -> backends.stream().mapToInt(UdpBackend::received).sum() == total);
    }
}
