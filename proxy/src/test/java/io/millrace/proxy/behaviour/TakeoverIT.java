package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.ChildNode;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Clients of a node that has gone, who come to another one of its cluster. */
@ExtendWith(CleanState.class)
@ExpectedLog("failed sending graceful close") // Of JGroups, to a node that has gone already.
@Tag("lab")
class TakeoverIT {

    /** Of a flow that others have to know: what a node tells in its last moments may be lost with it. */
    private static final long OLD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final List<UdpBackend> udp = new ArrayList<>();
    private final List<RecordingBackend> tcp = new ArrayList<>();
    private final List<Node> nodes = new ArrayList<>();
    private final List<UdpClient> clients = new ArrayList<>();
    private UdpBackend drained;
    private int firstPort;
    private int secondPort;

    @BeforeEach
    void start() throws IOException {
        for (int i = 0; i < 3; i++) {
            udp.add(UdpBackend.start("backend " + i));
            tcp.add(RecordingBackend.start(BackendScript.ok("backend " + i)));
        }
        firstPort = freePort();
        secondPort = freePort();
    }

    @AfterEach
    void stop() throws IOException {
        clients.forEach(UdpClient::close);
        nodes.forEach(node -> node.stop(Duration.ZERO));
        udp.forEach(UdpBackend::close);
        for (RecordingBackend backend : tcp) {
            backend.close();
        }
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Backends take turns, so that a client that is not known hardly comes to its own one by chance. */
    private String config(int port, int datagrams) {
        String games = udp.stream().map(this::endpoint).collect(Collectors.joining(", "));
        return """
                listeners:
                  - { name: web, bind: 127.0.0.1:0, protocol: http, pool: app, proxy-protocol: { from: [ 127.0.0.1 ] } }
                  - { name: game, bind: "127.0.0.1:%d", protocol: udp, pool: game }
                  - { name: hashed, bind: "127.0.0.1:0", protocol: udp, pool: hashed }
                  - { name: fixed, bind: "127.0.0.1:0", protocol: udp, pool: fixed }
                  - { name: small, bind: "127.0.0.1:0", protocol: udp, pool: small }
                  - { name: dns, bind: "127.0.0.1:0", protocol: udp, pool: small, udp: { responses: 1 } }
                pools:
                  - { name: app, balance: round-robin, affinity: { table: { on: source } }, zones: [ { name: z, endpoints: [ %s ] } ] }
                  - { name: game, balance: round-robin, zones: [ { name: z, endpoints: [ %s ] } ] }
                  - { name: hashed, balance: maglev, hash: { bounded-load: 1.25 }, zones: [ { name: z, endpoints: [ %s ] } ] }
                  - { name: fixed, balance: maglev, zones: [ { name: z, endpoints: [ %s ] } ] }
                  - { name: small, affinity: { table: { on: flow, size: 1000, idle: 2m } }, zones: [ { name: z, endpoints: [ %s ] } ] }
                cluster: { bind: "127.0.0.1:%d", peers: [ "127.0.0.1:%d", "127.0.0.1:%d" ], detection: fast }
                """.formatted(
                        datagrams,
                        tcp.stream().map(each -> '"' + each.address() + '"').collect(Collectors.joining(", ")),
                        games,
                        games,
                        games,
                        games,
                        port,
                        firstPort,
                        secondPort);
    }

    private String endpoint(UdpBackend backend) {
        return "{ address: \"" + backend.endpoint() + "\", state: " + (backend == drained ? "draining" : "ready")
                + " }";
    }

    private Config read(String name, int port) {
        String text = "node: { name: " + name + ", workers: 2, transport: " + TestTransport.name() + " }\n";
        return ((ConfigReader.Valid) ConfigReader.read("t.yaml", text + config(port, 0))).config();
    }

    private Node start(String name, int port) throws Exception {
        Node node = Node.start(read(name, port));
        nodes.add(node);
        return node;
    }

    private static void awaitMembers(Node node, int count) {
        Await.until(Duration.ofSeconds(30), () -> "a cluster of " + count, () -> {
            var cluster = node.clusterOrNull();
            return cluster.engine().members().size() == count && cluster.state().ready();
        });
    }

    private static void awaitSessions(Node node, String pool, int count) {
        Await.until("sessions of " + pool + " are known", () -> sessions(node, pool) == count);
    }

    private static double sessions(Node node, String pool) {
        return node.meters().get("millrace.sessions").tag("pool", pool).gauges().stream()
                .mapToDouble(gauge -> gauge.value())
                .sum();
    }

    private static InetSocketAddress address(Node node, String listener) {
        return node.addresses(listener).get(0);
    }

    private static String ask(InetSocketAddress web, int client) throws IOException {
        try (RawClient connection = RawClient.connect(web)) {
            return connection
                    .exchange("PROXY TCP4 192.0.2." + client + " 198.51.100.1 4711 80\r\n"
                            + "GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                    .text();
        }
    }

    /** Flows whose clients have asked once, and where each of them goes. */
    private Map<UdpClient, String> beginFlows(InetSocketAddress listener, int count) throws IOException {
        Map<UdpClient, String> answers = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) {
            UdpClient client = UdpClient.of(listener);
            clients.add(client);
            answers.put(client, client.ask("hello"));
        }
        return answers;
    }

    /** The last one comes first, so that who is balanced anew by what is under way hardly comes to his own backend. */
    private static Map<UdpClient, String> goOnAt(InetSocketAddress listener, Collection<UdpClient> clients)
            throws IOException {
        Map<UdpClient, String> answers = new HashMap<>();
        List<UdpClient> lastFirst = new ArrayList<>(clients);
        Collections.reverse(lastFirst);
        for (UdpClient client : lastFirst) {
            client.turnTo(listener);
            answers.put(client, client.ask("hello"));
        }
        return answers;
    }

    @Test
    void reachTheSameBackendsThroughTheOtherNode() throws Exception {
        Node one = start("one", firstPort);
        Node other = start("other", secondPort);
        awaitMembers(one, 2);
        awaitMembers(other, 2);
        List<String> answers = new ArrayList<>();
        for (int client = 1; client <= 9; client++) {
            answers.add(ask(address(one, "web"), client));
        }
        Map<UdpClient, String> flows = beginFlows(address(one, "game"), 9);
        Map<UdpClient, String> hashed = beginFlows(address(one, "hashed"), 9);
        assertThat(flows.values()).contains("backend 0:hello", "backend 1:hello", "backend 2:hello");
        assertThat(hashed.values())
                .as("spread by the bound on the load")
                .contains("backend 0:hello", "backend 1:hello", "backend 2:hello");
        awaitSessions(other, "app", 9);
        awaitSessions(other, "game", 9);
        awaitSessions(other, "hashed", 9);
        one.stop(Duration.ZERO);

        assertThat(goOnAt(address(other, "game"), flows.keySet())).isEqualTo(flows);
        assertThat(goOnAt(address(other, "hashed"), hashed.keySet())).isEqualTo(hashed);
        for (int client = 1; client <= 9; client++) {
            assertThat(ask(address(other, "web"), client)).isEqualTo(answers.get(client - 1));
        }
    }

    @Test
    @Tag("cluster")
    void areToldInAFloodOnceTheyGoOnAndNotAtAllWhereTheirAnswerEndsTheFlow() throws Exception {
        Node one = start("one", firstPort);
        Node other = start("other", secondPort);
        awaitMembers(one, 2);
        awaitMembers(other, 2);
        beginFlows(address(one, "dns"), 5);
        var untold = one.meters()
                .get("millrace.udp.flows.untold")
                .tag("listener", "small")
                .functionCounter();
        UdpClient last = null;
        int begun = 0;
        while (untold.count() < 10) {
            assertThat(++begun).as("flows, 2 of which are told in a second").isLessThan(250);
            last = UdpClient.from("127.0.1." + begun, address(one, "small"));
            clients.add(last);
            last.ask("hello");
        }
        awaitSessions(other, "small", begun - 10);

        String answer = last.ask("hello");
        awaitSessions(other, "small", begun - 9);
        assertThat(goOnAt(address(other, "small"), List.of(last))).containsValue(answer);
    }

    @Test
    @Tag("cluster")
    void stayWithAnEndpointThatIsDrainedWhereAHashWouldChooseAnother() throws Exception {
        Node one = start("one", firstPort);
        Node other = start("other", secondPort);
        awaitMembers(one, 2);
        awaitMembers(other, 2);
        Map<UdpClient, String> flows = beginFlows(address(one, "fixed"), 3);
        awaitSessions(other, "fixed", 3);
        String answer = flows.values().iterator().next();
        assertThat(flows.values()).as("one key, which is their address").containsOnly(answer);
        drained = udp.get(Character.digit(answer.charAt("backend ".length()), 10));
        one.reload(read("one", firstPort));
        other.reload(read("other", secondPort));
        assertThat(beginFlows(address(other, "fixed"), 1).values()).doesNotContain(answer);
        one.stop(Duration.ZERO);

        assertThat(goOnAt(address(other, "fixed"), flows.keySet())).isEqualTo(flows);
    }

    /** A process that is killed has no last words: what counts is what it told while it lived, with new flows until the end. */
    @Test
    @NotOn(value = Transport.IO_URING, because = "3,000 flows of 300 KiB each exceed the test's memory budget")
    @Tag("cluster")
    void areKnownWhenTheirNodeWasKilled() throws Exception {
        int gamePort = freePort();
        InetSocketAddress game = new InetSocketAddress("127.0.0.1", gamePort);
        Node other = start("other", secondPort);
        try (ChildNode killed = ChildNode.start(40_000, config(firstPort, gamePort));
                Background background = new Background()) {
            InetSocketAddress web = killed.web();
            awaitMembers(other, 2);
            List<String> answers = new ArrayList<>();
            for (int client = 1; client <= 200; client++) {
                answers.add(ask(web, client));
            }
            awaitSessions(other, "app", 200);
            AtomicBoolean enough = new AtomicBoolean();
            List<Future<List<Player>>> players = Stream.of(1, 2, 3, 4)
                    .map(network -> background.start(() -> play(network, game, enough)))
                    .toList();
            Await.risesTo(2600, "known flows", () -> (long) sessions(other, "game"));
            long knownNanos = System.nanoTime();
            Await.until("those flows are old enough to count", () -> System.nanoTime() - knownNanos > OLD_NANOS);
            enough.set(true);
            List<Player> all = new ArrayList<>();
            for (Future<List<Player>> each : players) {
                all.addAll(Background.result(each));
            }
            long killedNanos = System.nanoTime();
            killed.kill();

            all.removeIf(player -> killedNanos - player.servedNanos() < OLD_NANOS);
            assertThat(all).hasSizeGreaterThan(2500);
            for (Player player : all) {
                player.client().turnTo(address(other, "game"));
                assertThat(player.client().ask("hello")).isEqualTo(player.answer());
            }
            for (int client = 1; client <= 200; client++) {
                assertThat(ask(address(other, "web"), client)).isEqualTo(answers.get(client - 1));
            }
        }
    }

    /** @param servedNanos when its answer had come */
    private record Player(UdpClient client, String answer, long servedNanos) {}

    /** Begins flow after flow, each from another address. */
    private List<Player> play(int network, InetSocketAddress game, AtomicBoolean enough) throws IOException {
        List<Player> players = new ArrayList<>();
        while (!enough.get()) {
            int host = players.size();
            UdpClient client = UdpClient.from("127." + network + "." + host / 250 + "." + (1 + host % 250), game);
            synchronized (clients) {
                clients.add(client);
            }
            players.add(new Player(client, client.ask("hello"), System.nanoTime()));
        }
        return players;
    }
}
