package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Datagrams between clients and the endpoints of a pool. */
@ExtendWith(CleanState.class)
class UdpIT {

    private UdpBackend one;
    private UdpBackend two;
    private TestNode millrace;
    private UdpClient client;

    @BeforeEach
    void startBackends() throws IOException {
        one = UdpBackend.start("one");
        two = UdpBackend.start("two");
    }

    /** The node before its backends: what is still on its way must find them. */
    @AfterEach
    void close() {
        if (client != null) {
            client.close();
        }
        if (millrace != null) {
            millrace.close();
        }
        one.close();
        two.close();
    }

    private static String config(String bind, String udp, String endpoints) {
        return "listeners: [ { name: dns, bind: \"" + bind + "\", protocol: udp, pool: app, udp: { " + udp + " } } ]\n"
                + pool("", endpoints);
    }

    private static String pool(String keys, String endpoints) {
        return "pools: [ { name: app, balance: round-robin, " + keys + "zones: [ { name: z, endpoints: [ " + endpoints
                + " ] } ] } ]\n";
    }

    private static String endpoints(UdpBackend... backends) {
        return Stream.of(backends).map(UdpBackend::endpoint).collect(Collectors.joining(", "));
    }

    private void start(String udp, UdpBackend... backends) throws Exception {
        millrace = TestNode.start(config("127.0.0.1:0", udp, endpoints(backends)));
        client = UdpClient.of(millrace.address("dns"));
    }

    private double ended(String reason) {
        return millrace.meter("millrace.udp.flows.ended", "listener", "dns", "reason", reason);
    }

    private double dropped(String reason) {
        return millrace.meter("millrace.udp.datagrams.dropped", "listener", "dns", "reason", reason);
    }

    private double opened() {
        return millrace.meter("millrace.udp.flows.opened", "listener", "dns");
    }

    private double open() {
        return millrace.meter("millrace.udp.flows.open", "listener", "dns");
    }

    @Test
    void anAnswerComesFromTheAddressThatWasAskedAndEverythingIsCounted() throws Exception {
        start("", one);
        assertThat(client.ask("hello")).isEqualTo("one:hello");
        assertThat(open()).isEqualTo(1);
        assertThat(millrace.meter("millrace.connections.open")).isEqualTo(1);
        assertThat(millrace.meter("millrace.udp.flows.opened", "listener", "dns"))
                .isEqualTo(1);
        assertThat(millrace.meter("millrace.udp.datagrams", "from", "client")).isEqualTo(1);
        assertThat(millrace.meter("millrace.udp.bytes", "from", "client")).isEqualTo(5);
        assertThat(millrace.meter("millrace.udp.datagrams", "from", "endpoint")).isEqualTo(1);
        assertThat(millrace.meter("millrace.udp.bytes", "from", "endpoint")).isEqualTo(9);
        assertThat(millrace.meter("millrace.endpoint.exchanges")).isEqualTo(1);
        assertThat(millrace.meter("millrace.endpoint.in.flight")).isEqualTo(1);
    }

    @Test
    void theBytesOfAnEndpointAreCountedWhenAFlowEnds() throws Exception {
        start("responses: 1", one);
        assertThat(client.ask("hello")).isEqualTo("one:hello");
        Await.until("the flow has ended", () -> ended("answered") == 1);
        assertThat(millrace.meter("millrace.endpoint.sent.bytes")).isEqualTo(5);
        assertThat(millrace.meter("millrace.endpoint.received.bytes")).isEqualTo(9);
    }

    @Test
    void theBytesOfAnEndpointAreCountedWhileAFlowGoesOn() throws Exception {
        start("", one);
        String large = "x".repeat(33_000);
        client.ask(large);
        assertThat(millrace.meter("millrace.endpoint.sent.bytes")).isEqualTo(33_000);
    }

    @Test
    void aFlowStaysWithItsEndpointAndOthersGoElsewhere() throws Exception {
        start("", one, two);
        String first = client.ask("1");
        for (int i = 0; i < 20; i++) {
            assertThat(client.ask("1")).isEqualTo(first);
        }
        List<String> answers = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            try (UdpClient other = UdpClient.of(millrace.address("dns"))) {
                answers.add(other.ask("x"));
            }
        }
        assertThat(answers).contains("one:x", "two:x");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1_472, 65_507})
    void datagramsOfAnyLengthPassWholeBothWays(int bytes) throws Exception {
        try (UdpBackend echo = UdpBackend.start("")) {
            start("", echo);
            byte[] sent = new byte[bytes];
            new Random(bytes).nextBytes(sent);
            client.send(sent);
            assertThat(client.receiveBytes()).isEqualTo(sent);
        }
    }

    @Test
    @NotOn(value = Transport.NIO, because = "the JDK's connected sockets send no empty datagrams")
    void anEmptyDatagramPassesBothWays() throws Exception {
        try (UdpBackend echo = UdpBackend.start("")) {
            start("", echo);
            client.send("");
            assertThat(client.receiveBytes()).isEmpty();
        }
    }

    @Test
    void aBurstOfAnswersArrivesWhole() throws Exception {
        one.answers(100);
        start("", one);
        client.send("hello");
        for (int i = 0; i < 100; i++) {
            assertThat(client.receive()).isEqualTo("one:hello");
        }
        assertThat(open()).isEqualTo(1);
    }

    @Test
    void flowsTakeAtMostHalfOfTheConnectionsThatTheNodeMayHave() throws Exception {
        millrace = TestNode.start(1, "limits: { connections: 4 }\n" + config("127.0.0.1:0", "", endpoints(one)));
        client = UdpClient.of(millrace.address("dns"));
        client.ask("a");
        client.ask("a");
        try (UdpClient second = UdpClient.of(millrace.address("dns"));
                UdpClient third = UdpClient.of(millrace.address("dns"))) {
            second.ask("b");
            second.ask("b");
            third.send("c");
            Await.until("dropped", () -> dropped("node_full") == 1);
        }
        assertThat(millrace.meter("millrace.connections.open")).isEqualTo(2);
        assertThat(client.ask("a")).isEqualTo("one:a");
    }

    @Test
    void aFlowEndsWhenItIsIdle() throws Exception {
        start("", one);
        client.ask("hello");

        millrace.reload(config("127.0.0.1:0", "idle-timeout: 100ms", endpoints(one)));
        Await.until("flow ended", () -> ended("idle") == 1 && open() == 0);
        assertThat(millrace.meter("millrace.connections.open")).isZero();
        assertThat(millrace.meter("millrace.endpoint.in.flight")).isZero();
        millrace.reload(config("127.0.0.1:0", "", endpoints(one)));
        assertThat(client.ask("again")).isEqualTo("one:again");
    }

    @Test
    void aFlowWithoutAnswersEndsWhenItsClientPauses() throws Exception {
        start("responses: none, idle-timeout: 1h", one);
        client.send("<13>hello");
        Await.until("flow ended", () -> ended("idle") == 1 && open() == 0);
        assertThat(one.received()).isEqualTo(1);
    }

    @Test
    void aFlowEndsWithTheLastAnswerThatIsOwed() throws Exception {
        one.answers(3);
        start("responses: 2", one);
        client.send("hello");
        assertThat(client.receive()).isEqualTo("one:hello");
        assertThat(client.receive()).isEqualTo("one:hello");
        Await.until("flow ended", () -> ended("answered") == 1 && open() == 0);
    }

    @Test
    @ExpectedLog("ENDPOINT_EJECTED")
    void whereNobodyListensAtAnEndpointItsClientsGoToAnother() throws Exception {
        try (UdpBackend gone = UdpBackend.start("gone")) {
            start("", gone, two);
        }
        for (int i = 0; i < 4; i++) {
            try (UdpClient each = UdpClient.of(millrace.address("dns"))) {
                assertThat(each.askAgainAndAgain("x")).isEqualTo("two:x");
            }
        }
        assertThat(ended("endpoint_lost")).isPositive();
        assertThat(millrace.meter("millrace.endpoint.connects.failed")).isPositive();
        assertThat(millrace.meter("millrace.endpoint.outcomes", "outcome", "gateway_failure"))
                .isPositive();
    }

    @Test
    @ExpectedLog("ENDPOINT_DOWN")
    void aFlowWhoseEndpointIsFoundDownGoesToAnother() throws Exception {
        String check = "health-check: { type: udp, send: x, interval: 100ms, timeout: 500ms, fall: 3 }, ";
        millrace = TestNode.start("listeners: [ { name: dns, bind: 127.0.0.1:0, protocol: udp, pool: app } ]\n"
                + pool(check, endpoints(one, two)));
        client = UdpClient.of(millrace.address("dns"));
        boolean wasOne = client.askAgainAndAgain("before").equals("one:before");
        (wasOne ? one : two).answers(0);
        assertThat(client.askAgainAndAgain("after")).isEqualTo(wasOne ? "two:after" : "one:after");
        assertThat(ended("endpoint_lost")).isEqualTo(1);
    }

    @Test
    void aFlowGoesOnWithADrainedEndpointAndLeavesOneThatIsTakenOut() throws Exception {
        start("", one);
        client.ask("hello");
        millrace.reload(
                config("127.0.0.1:0", "", "{ address: " + one.endpoint() + ", state: draining }, " + two.endpoint()));
        assertThat(client.ask("hello")).isEqualTo("one:hello");
        try (UdpClient other = UdpClient.of(millrace.address("dns"))) {
            assertThat(other.ask("hello")).isEqualTo("two:hello");
        }
        millrace.reload(config("127.0.0.1:0", "", "{ address: " + one.endpoint() + ", weight: 0 }, " + two.endpoint()));
        assertThat(client.ask("hello")).isEqualTo("one:hello");
        millrace.reload(config(
                "127.0.0.1:0", "", "{ address: " + one.endpoint() + ", state: maintenance }, " + two.endpoint()));
        assertThat(client.ask("hello")).isEqualTo("two:hello");
        millrace.reload(config("127.0.0.1:0", "", one.endpoint()));
        assertThat(client.ask("hello")).isEqualTo("one:hello");
    }

    private void startWithTable(String on) throws Exception {
        millrace = TestNode.start(1, withTable("127.0.0.1:0", on, endpoints(one, two)));
    }

    /** Shortens the idle timeout only meanwhile, so that no flow ends while its response is on the way. */
    private void letFlowsExpire(int total) throws Exception {
        String lasting = withTable("127.0.0.1:0", "flow", endpoints(one, two));
        millrace.reload(lasting.replace("idle-timeout: 1h", "idle-timeout: 100ms"));
        Await.until("flows ended", () -> ended("idle") == total);
        millrace.reload(lasting);
    }

    private static String withTable(String bind, String on, String endpoints) {
        return "listeners: [ { name: dns, bind: \"" + bind
                + "\", protocol: udp, pool: app, udp: { idle-timeout: 1h } } ]\n"
                + pool("affinity: { table: { on: " + on + " }, on-down: fail }, ", endpoints);
    }

    @Test
    void aClientThatGetsItsAnswersReturnsToItsEndpointWhenItsFlowHasEnded() throws Exception {
        startWithTable("flow");
        try (UdpClient first = UdpClient.of(millrace.address("dns"));
                UdpClient second = UdpClient.of(millrace.address("dns"))) {
            for (UdpClient each : List.of(first, second)) {
                each.ask("a");
                each.ask("a");
            }
            String own = first.ask("a");
            assertThat(second.ask("a")).isNotEqualTo(own);
            for (int flows = 2; flows < 4; flows++) {
                letFlowsExpire(flows);
                assertThat(first.ask("a")).isEqualTo(own);
            }
        }
        assertThat(millrace.meter("millrace.pool.affinity.given")).isEqualTo(2);
        assertThat(millrace.meter("millrace.pool.affinity.kept")).isEqualTo(2);
    }

    @Test
    void aClientThatHasAskedOnceHasASession() throws Exception {
        startWithTable("flow");
        client = UdpClient.of(millrace.address("dns"));
        String own = client.ask("a");
        letFlowsExpire(1);
        assertThat(client.ask("a")).isEqualTo(own);
        assertThat(millrace.meter("millrace.pool.affinity.given")).isEqualTo(1);
    }

    @Test
    void aFlowThatGoesOnByItsEndpointAloneHasItsSessionAgain() throws Exception {
        try (DatagramSocket sender = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            millrace = TestNode.start(
                    1,
                    "listeners: [ { name: dns, bind: 127.0.0.1:0, protocol: udp, pool: app } ]\n"
                            + pool(
                                    "affinity: { table: { on: flow, idle: 1s } }, ",
                                    "127.0.0.1:" + sender.getLocalPort()));
            client = UdpClient.of(millrace.address("dns"));
            client.send("subscribe");
            DatagramPacket packet = new DatagramPacket(new byte[16], 16);
            sender.setSoTimeout(10_000);
            sender.receive(packet);
            Await.until("a session", () -> millrace.meter("millrace.sessions") == 1);
            Await.until("its end, since the flow might be forged", () -> millrace.meter("millrace.sessions") == 0);
            Await.until("a session again", () -> {
                assertThatNoException().isThrownBy(() -> sender.send(packet));
                return millrace.meter("millrace.sessions") == 1;
            });
        }
    }

    @Test
    void allFlowsOfOneAddressGoToOneEndpointWhereThatIsWhatItIsKnownBy() throws Exception {
        startWithTable("source");
        List<String> answers = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            try (UdpClient here = UdpClient.of(millrace.address("dns"))) {
                answers.add(here.ask("a"));
            }
        }
        assertThat(answers).containsOnly(answers.get(0));
        try (UdpClient elsewhere = UdpClient.from("127.0.0.9", millrace.address("dns"))) {
            elsewhere.ask("a");
        }
        assertThat(millrace.meter("millrace.pool.affinity.given")).isEqualTo(2);
    }

    @Test
    void allFlowsOfOneAddressGoToOneEndpointOverIpv6Too() throws Exception {
        millrace = TestNode.start(1, withTable("[::1]:0", "source", endpoints(one, two)));
        Set<String> answers = new HashSet<>();
        for (int i = 0; i < 10; i++) {
            try (UdpClient here = UdpClient.from("::1", millrace.address("dns"))) {
                answers.add(here.ask("a"));
            }
        }
        assertThat(answers).hasSize(1);
        assertThat(millrace.meter("millrace.pool.affinity.given")).isEqualTo(1);
    }

    @Test
    void aClientWaitsForItsEndpointWhereThePoolSaysSo() throws Exception {
        startWithTable("source");
        client = UdpClient.of(millrace.address("dns"));
        String own = client.ask("a");
        UdpBackend other = own.equals("one:a") ? two : one;
        String away =
                "{ address: " + (other == one ? two : one).endpoint() + ", state: maintenance }, " + other.endpoint();
        millrace.reload(withTable("127.0.0.1:0", "source", away));
        client.send("b");
        Await.until("dropped", () -> dropped("no_endpoint") == 1);
        assertThat(other.received()).isZero();
        millrace.reload(withTable("127.0.0.1:0", "source", endpoints(one, two)));
        assertThat(client.ask("a")).isEqualTo(own);
    }

    @Test
    void aReloadKeepsFlowsAndChangesTheirTimes() throws Exception {
        start("", one, two);
        String first = client.ask("hello");
        millrace.reload(config("127.0.0.1:0", "idle-timeout: 1h, max-flows: 1", endpoints(one, two)));
        assertThat(client.ask("hello")).isEqualTo(first);
        assertThat(open()).isEqualTo(1);
        millrace.reload(config("127.0.0.1:0", "idle-timeout: 100ms", endpoints(one, two)));
        Await.until("flow ended", () -> ended("idle") == 1);
    }

    @Test
    void theFlowsOfAListenerThatIsRemovedEnd() throws Exception {
        start("", one);
        client.ask("hello");
        millrace.reload("listeners: [ { name: other, bind: 127.0.0.1:0, protocol: udp, pool: app } ]\n"
                + pool("", endpoints(one)));
        Await.until("no flow is left", () -> millrace.meter("millrace.connections.open") == 0);
        assertThat(millrace.meter("millrace.endpoint.in.flight")).isZero();
    }

    @Test
    void theFlowsOfAListenerWhoseAddressIsAnothersNowEnd() throws Exception {
        String before = config("127.0.0.1:" + portThatIsFreeForBoth(), "idle-timeout: 1h", endpoints(one));
        millrace = TestNode.start(before);
        client = UdpClient.of(millrace.address("dns"));
        client.ask("hello");
        millrace.reload(before.replace("name: dns", "name: names"));
        assertThat(millrace.meter("millrace.connections.open")).isZero();
        assertThat(client.ask("again")).isEqualTo("one:again");
        assertThat(millrace.meter("millrace.connections.open")).isEqualTo(1);
    }

    @Test
    void aListenerForDatagramsAndOneForConnectionsShareAnAddress() throws Exception {
        String bind = "127.0.0.1:" + portThatIsFreeForBoth();
        millrace = TestNode.start("listeners:\n  - { name: dns, bind: " + bind + ", protocol: udp, pool: app }\n"
                + "  - { name: dns-tcp, bind: " + bind + ", protocol: tcp, pool: app }\n" + pool("", endpoints(one)));
        client = UdpClient.of(millrace.address("dns"));
        assertThat(client.ask("hello")).isEqualTo("one:hello");
        assertThat(millrace.address("dns-tcp")).isEqualTo(millrace.address("dns"));
    }

    private static int portThatIsFreeForBoth() throws IOException {
        for (int attempt = 0; attempt < 20; attempt++) {
            try (ServerSocket connections = new ServerSocket(0)) {
                new DatagramSocket(connections.getLocalPort()).close();
                return connections.getLocalPort();
            } catch (BindException taken) {
                continue;
            }
        }
        throw new AssertionError("no port is free");
    }

    @Test
    void aClientGetsNoMoreFlowsThanOneMayHaveAndOthersAreServed() throws Exception {
        start("max-flows-per-source: 2", one);
        client.ask("hello");
        try (UdpClient second = UdpClient.of(millrace.address("dns"));
                UdpClient third = UdpClient.of(millrace.address("dns"));
                UdpClient other = UdpClient.from("127.0.0.9", millrace.address("dns"))) {
            second.ask("hello");
            third.send("hello");
            assertThat(other.ask("hello")).isEqualTo("one:hello");
            Await.until("dropped", () -> dropped("source_full") == 1);
        }
        assertThat(client.ask("hello")).isEqualTo("one:hello");
        assertThat(open()).isEqualTo(3);
    }

    @Test
    void aFloodOfForgedClientsLeavesServedOnesAloneAndHoldsNoMoreFlowsThanAllowed() throws Exception {
        millrace = TestNode.start(1, config("127.0.0.1:0", "max-flows: 50", endpoints(one)));
        client = UdpClient.of(millrace.address("dns"));
        client.ask("hello");
        String mine = client.ask("hello");
        for (int i = 1; i <= 500; i++) {
            try (UdpClient forged = UdpClient.from("127.1." + i / 250 + "." + (1 + i % 250), millrace.address("dns"))) {
                forged.send("x");
            }
            if (i % 100 == 0) {
                int sent = i;
                Await.until("flows of the flood", () -> opened() == 1 + sent);
            }
        }
        assertThat(open()).isEqualTo(50);
        assertThat(ended("evicted")).isEqualTo(451);
        assertThat(client.ask("hello")).isEqualTo(mine);
        assertThat(opened()).isEqualTo(501);
    }

    @Test
    void aFullTableOfServedClientsTakesNoNewOne() throws Exception {
        start("max-flows: 1", one);
        client.ask("hello");
        client.ask("hello");
        try (UdpClient second = UdpClient.of(millrace.address("dns"))) {
            second.send("hello");
            Await.until("dropped", () -> dropped("listener_full") == 1);
        }
        assertThat(client.ask("hello")).isEqualTo("one:hello");
    }

    @ParameterizedTest
    @CsvSource({
        "0.0.0.0, 127.0.0.1",
        "0.0.0.0, 127.0.0.2",
        "0.0.0.0, 127.77.0.3",
        "[::], 127.0.0.1",
        "[::], 127.0.0.2",
        "[::], ::1"
    })
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "they do not tell which address a datagram was sent to, where the machine does not list it")
    void aWildcardAnswersFromTheAddressThatTheClientSpokeTo(String wildcard, String address) throws Exception {
        millrace = TestNode.start(config(wildcard + ":0", "", endpoints(one)));
        InetSocketAddress server =
                new InetSocketAddress(address, millrace.address("dns").getPort());
        for (int i = 0; i < 10; i++) {
            try (UdpClient each = UdpClient.from(address.equals("::1") ? address : "127.0.0.1", server)) {
                assertThat(each.ask("a")).isEqualTo("one:a");
                assertThat(each.ask("b")).isEqualTo("one:b");
            }
        }
        assertThat(millrace.meter("millrace.udp.flows.opened")).isEqualTo(10);
        assertThat(millrace.meter("millrace.udp.datagrams.dropped")).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "[::]"})
    void aWildcardServesTheAddressesOfTheMachine(String wildcard) throws Exception {
        millrace = TestNode.start(config(wildcard + ":0", "", endpoints(one)));
        String address = wildcard.equals("[::]") ? "::1" : "127.0.0.1";
        InetSocketAddress server =
                new InetSocketAddress(address, millrace.address("dns").getPort());
        client = UdpClient.from(address, server);
        assertThat(client.ask("hello")).isEqualTo("one:hello");
    }

    /** In the lab, because it waits for an idle timeout that must outlast a stall. */
    @Test
    @Tag("lab")
    void aStopLetsFlowsGoOnUntilTheyAreIdleAndBeginsNoOther() throws Exception {
        start("idle-timeout: 5s", one);
        InetSocketAddress server = millrace.address("dns");
        client.ask("hello");
        Thread stop = new Thread(() -> millrace.stop(Duration.ofSeconds(20)));
        stop.start();
        Await.until("no flow begins", () -> {
            sendFromElsewhere(server);
            return dropped("stopping") > 0;
        });
        assertThat(client.ask("hello")).isEqualTo("one:hello");
        stop.join();
        assertThat(ended("idle")).isPositive();
        assertThat(ended("stopped")).isZero();
    }

    private static void sendFromElsewhere(InetSocketAddress server) {
        try (UdpClient client = UdpClient.of(server)) {
            client.send("late");
        } catch (IOException refused) {
            throw new AssertionError(refused);
        }
    }

    @Test
    void withoutAnyEndpointDatagramsAreDroppedAndCounted() throws Exception {
        millrace = TestNode.start(config("127.0.0.1:0", "", "{ address: " + one.endpoint() + ", state: maintenance }"));
        client = UdpClient.of(millrace.address("dns"));
        client.send("hello");
        Await.until("dropped", () -> dropped("no_endpoint") == 1);
        assertThat(millrace.meter("millrace.connections.open")).isZero();
        millrace.requireIdle();
    }
}
