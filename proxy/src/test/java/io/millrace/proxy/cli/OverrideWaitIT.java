package io.millrace.proxy.cli;

import static io.millrace.proxy.control.admin.TwoZones.awaitValue;
import static io.millrace.proxy.control.admin.TwoZones.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.SwitchableCheck;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --wait}, and one address for all pools. */
@Tag("admin")
class OverrideWaitIT {

    private static final String CHECK = "health-check: { type: http, interval: 50ms, timeout: 10s, rise: 1, fall: 1 }";

    private record Result(int exit, String text) {}

    @TempDir
    private Path directory;

    @AutoClose
    private final Background background = new Background();

    @AutoClose
    private RecordingBackend first;

    @AutoClose
    private RecordingBackend second;

    @AutoClose
    private RecordingBackend backup;

    @AutoClose
    private SwitchableCheck firstCheck;

    @AutoClose
    private SwitchableCheck passing;

    private final List<AdminNode> nodes = new ArrayList<>();
    private List<String> peers;
    private String server;

    @BeforeEach
    void startServers() throws IOException {
        first = RecordingBackend.start(BackendScript.echo());
        second = RecordingBackend.start(BackendScript.echo());
        backup = RecordingBackend.start(BackendScript.echo());
        firstCheck = new SwitchableCheck();
        passing = new SwitchableCheck();
        server = first.address();
        peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
    }

    @AfterEach
    void stopNodes() {
        nodes.forEach(AdminNode::close);
    }

    /** Clients of pool {@code app} go to the first server while it is in service. More pools can be appended. */
    private String text(String name, String sections) {
        return """
                node: { name: %s, workers: 1, transport: %s }
                admin: { bind: 127.0.0.1:0 }
                %s
                listeners: [ { name: raw, bind: 127.0.0.1:0, protocol: tcp, pool: app, access-log: off } ]
                pools:
                  - name: app
                    balance: first-available
                    %s
                    zones:
                      - name: a
                        endpoints:
                          - { address: "%s", check-port: %d }
                          - { address: "%s", check-port: %d }
                      - { name: b, role: backup, endpoints: [ { address: "%s", check-port: %8$d } ] }
                """.formatted(
                        name,
                        TestTransport.name(),
                        sections,
                        CHECK,
                        server,
                        firstCheck.port(),
                        second.address(),
                        passing.port(),
                        backup.address());
    }

    private String unchecked(String name, String keys, String... endpoints) {
        return "  - { name: %s, %sendpoints: %s }\n".formatted(name, keys, List.of(endpoints));
    }

    private AdminNode start(String text) throws Exception {
        AdminNode node = AdminNode.start(Files.createTempDirectory(directory, "node"), text);
        nodes.add(node);
        for (String endpoint : List.of("0/endpoints/0", "0/endpoints/1", "1/endpoints/0")) {
            awaitValue(node, "/pools/app", "/zones/" + endpoint + "/availability", "available");
        }
        return node;
    }

    private AdminNode startAlone(String morePools) throws Exception {
        return start(text("n0", "") + morePools);
    }

    private String member(int index, String keys) {
        return text("n" + index, "cluster: { bind: %s, peers: %s%s }".formatted(peers.get(index), peers, keys));
    }

    private static Result ctl(AdminNode node, String command) {
        StringWriter out = new StringWriter();
        PrintWriter writer = new PrintWriter(out, true);
        String line = "ctl " + command + " --address 127.0.0.1:"
                + node.admin().address().getPort();
        return new Result(Commands.execute(writer, writer, line.split(" ", -1)), out.toString());
    }

    private static void assertExit(Result result, int exit, String... parts) {
        assertThat(result.exit()).as(result.text()).isEqualTo(exit);
        List.of(parts).forEach(part -> assertThat(result.text()).contains(part));
    }

    private static RawClient connection(AdminNode node) throws IOException {
        RawClient client = RawClient.connect(node.node().addresses("raw").getFirst());
        client.send("x").readExactly(1);
        return client;
    }

    private String state(AdminNode node, String pool) {
        return read(node, "/pools/" + pool + "/endpoints/" + server, "/state").asString();
    }

    private static void awaitWaits(AdminNode node, int count) {
        Await.until(count + " waits", () -> node.node().context().waits().waiting() == count);
    }

    @Test
    @Tag("lab")
    void waitsForThePeersConnectionsAndKeepsTheOverrideAtATimeout() throws Exception {
        AdminNode n0 = start(member(0, ""));
        AdminNode n1 = start(member(1, ""));
        Future<Result> patient;
        try (RawClient _ = connection(n1)) {
            patient = background.start(() -> ctl(n0, "maintain " + server + " --wait 1m"));
            assertExit(
                    ctl(n0, "maintain " + server + " --wait 1s"),
                    1,
                    "timed out after 1s: n1: 1 in flight; the override stays");
            assertThat(patient).isNotDone();
            assertThat(state(n1, "app")).isEqualTo("maintenance");
        }
        assertExit(Background.result(patient), 0, "in flight in the cluster: 0");
        assertThat(n0.json("/events").toString()).contains("WAIT_FAILED");
        assertThat(n0.get("/metrics").text()).containsPattern("millrace_admin_waits_failed_total 1\\b");

        assertExit(ctl(n0, "restore " + server + " --wait 1m"), 0);
        assertThat(read(n1, "/pools/app/endpoints/" + server, "/availability").asString())
                .isEqualTo("available");
    }

    @Test
    void eachAddressInThePeersOfAnyNodeNeedsItsNode() throws Exception {
        String third = "127.0.0.1:" + ReservedPort.next();
        AdminNode n0 = start(member(0, ", ready-within: 1s"));
        assertExit(ctl(n0, "maintain " + server + " --wait 1s"), 1, "n0: it has seen no node at " + peers.get(1));
        assertExit(ctl(n0, "restore " + server), 0);
        start(member(1, "").replace("peers: [", "peers: [" + third + ", "));

        assertExit(ctl(n0, "maintain " + server + " --wait 1s"), 1, "n1: it has seen no node at " + third);
        assertExit(ctl(n0, "maintain " + second.address() + " --wait 1m --scope node --force"), 0);
    }

    @Test
    void aPeerThatHasStoppedGracefullyIsNotAwaitedWhileItsPortRefuses() throws Exception {
        AdminNode n0 = start(member(0, ""));
        start(member(1, "")).close();
        nodes.removeLast();

        assertExit(ctl(n0, "maintain " + server + " --wait 20s"), 0);
        assertExit(ctl(n0, "restore " + server + " --wait 20s"), 0);
        start(member(1, "").replace("cluster: {", "cluster: { name: other, ready-within: 1s,"));
        assertExit(ctl(n0, "maintain " + server + " --wait 1s"), 1, "n1: it is unreachable");
    }

    @Test
    void aLostPeerIsAwaitedUntilItIsRemovedFromThePeers() throws Exception {
        AdminNode n0 = start(member(0, ""));
        AdminNode n1 = start(member(1, ""));
        n1.node().clusterOrNull().leave();
        awaitValue(n0, "/cluster", "/unreachable/0", "n1");
        assertExit(ctl(n0, "maintain " + server + " --wait 1s"), 1, "n1: it is unreachable");

        n0.edit(member(0, "").replace(", " + peers.get(1), ""));
        n0.change("/reload", "{}");
        assertExit(ctl(n0, "maintain " + server + " --wait 20s"), 0);
    }

    @Test
    void twoCallersOnDifferentNodesCannotCauseAFailoverBetweenThem() throws Exception {
        AdminNode n0 = start(member(0, ""));
        AdminNode n1 = start(member(1, ""));
        String body = "{\"state\": \"draining\", \"wait\": \"20s\"}";
        for (int round = 0; round < 10; round++) {
            Future<Integer> other = background.start(
                    () -> n1.post("/endpoints/" + second.address(), body).status());
            assertThat(List.of(n0.post("/endpoints/" + server, body).status(), Background.result(other)))
                    .contains(422)
                    .isSubsetOf(200, 422);
            for (String address : List.of(server, second.address())) {
                n0.change("/endpoints/" + address + "/restore", "{\"wait\": \"20s\"}");
            }
        }
        assertExit(ctl(n1, "drain " + server + " --wait 20s"), 0);
    }

    @Test
    void waitsForAUdpFlowUntilItMoves() throws Exception {
        try (UdpBackend one = UdpBackend.start("one");
                UdpBackend two = UdpBackend.start("two")) {
            String listener =
                    "listeners: [ { name: udp, bind: 127.0.0.1:0, protocol: udp, pool: udp, access-log: off },";
            AdminNode node = start(text("n0", "").replace("listeners: [", listener)
                    + unchecked("udp", "balance: first-available, ", one.endpoint(), two.endpoint()));
            try (UdpClient client = UdpClient.of(node.node().addresses("udp").getFirst())) {
                assertThat(client.ask("x")).startsWith("one");
                assertExit(ctl(node, "maintain " + one.endpoint() + " --wait 1s"), 1, "1 in flight");
                assertThat(client.ask("x")).startsWith("two");
                assertExit(ctl(node, "maintain " + one.endpoint() + " --wait 20s"), 0);
                assertExit(ctl(node, "restore " + one.endpoint() + " --wait 20s"), 0);
            }
        }
    }

    @Test
    void aHostNameIsRefusedWithItsAddresses() throws Exception {
        String name = server.replace("127.0.0.1", "localhost");
        AdminNode node = startAlone(unchecked("named", "", name, second.address()));

        assertExit(ctl(node, "maintain " + name + " --wait 1m"), 2, name + " is a host name", server);
        assertExit(ctl(node, "drain named/" + name), 2, name + " is a host name", server);
        assertThat(node.json("/overrides").at("/overrides")).isEmpty();
    }

    @Test
    void aPeerThatStillUsesTheServerDoesNotCountAsIdle() throws Exception {
        AdminNode n0 = start(member(0, ", overrides: local"));
        start(member(1, "") + unchecked("extra", "", server, second.address()));

        assertExit(ctl(n0, "maintain " + server + " --wait 1s"), 2, "cluster.overrides is local");
        assertThat(state(n0, "app")).isEqualTo("ready");
        assertExit(
                ctl(n0, "maintain " + server + " --wait 1s --scope cluster"),
                1,
                "n1: extra/" + server + " is in service");
    }

    @Test
    void refusesWhatWouldEmptyAPoolOfAPeer() throws Exception {
        AdminNode n0 = start(member(0, ""));
        start(member(1, "") + unchecked("extra", "", server));

        assertExit(ctl(n0, "maintain " + server + " --wait 1m"), 1, "n1: pool extra would have no healthy endpoint");
        assertThat(state(n0, "app")).isEqualTo("ready");
    }

    @Test
    void refusesToEmptyAPoolOrToFailOverUnlessForced() throws Exception {
        AdminNode node = startAlone(unchecked("lone", "", server));

        assertExit(ctl(node, "maintain " + server + " --wait 1m"), 1, "pool lone would have no healthy", "--force");
        assertExit(ctl(node, "drain app/a --wait 1m"), 1, "pool app would fail over");
        assertThat(node.json("/overrides").at("/overrides")).isEmpty();

        assertExit(ctl(node, "maintain app/" + server + " --wait 1m"), 0);
        assertExit(ctl(node, "maintain " + second.address() + " --wait 1m"), 1, "pool app would fail over");
        assertExit(ctl(node, "maintain app/b --wait 1m"), 0);
        assertExit(ctl(node, "restore app/b --wait 1m"), 0);
        assertExit(ctl(node, "maintain " + second.address() + " --wait 1m --force"), 0);
        assertExit(ctl(node, "restore app/" + server + " --wait 1s"), 1, "until its zone fails back", "is cleared");
    }

    @Test
    void aDrainWarnsThatStickyClientsCanStillCome() throws Exception {
        AdminNode node =
                startAlone(unchecked("cart", "affinity: { table: { on: source } }, ", server, second.address()));

        assertExit(ctl(node, "drain " + server + " --wait 1m"), 0, "sticky clients of pool cart");
        assertThat(state(node, "cart")).isEqualTo("draining");
        assertThat(ctl(node, "maintain " + server + " --wait 1m").text()).doesNotContain("sticky");
    }

    @Test
    @Tag("lab")
    void anAddressMeansAllPoolsAndRestoreClearsItsWeight() throws Exception {
        AdminNode node = startAlone(unchecked("other", "", server, second.address()));

        assertExit(ctl(node, "weight " + server + " 5"), 0, "app ", "other ");
        assertExit(ctl(node, "drain " + server), 0);
        assertThat(List.of(state(node, "app"), state(node, "other"))).containsOnly("draining");
        assertThat(node.json("/overrides").at("/overrides")).hasSize(4);
        assertExit(ctl(node, "restore other/" + server), 0);
        assertExit(ctl(node, "restore " + server), 0);
        assertThat(node.json("/overrides").at("/overrides")).isEmpty();
        assertExit(ctl(node, "restore --help"), 0, "weight");
    }

    @Test
    void wrongInputChangesNothing() throws Exception {
        AdminNode node = startAlone("");
        String path = "/endpoints/" + server;

        assertExit(ctl(node, "maintain 127.0.0.1:1 --wait 1m"), 2, "is called 127.0.0.1:1");
        assertExit(ctl(node, "maintain " + server + " --wait soon"), 2, "--wait soon (expected:");
        assertExit(ctl(node, "maintain " + server + " --wait 1m --for ever"), 2, "expires");
        assertThat(List.of(
                        node.post(path, "{\"state\": \"draining\", \"wait\": \"0s\"}"),
                        node.post(path, "{\"state\": \"ready\", \"wait\": \"1m\"}"),
                        node.post(path, "{\"weight\": 0, \"wait\": \"1m\"}"),
                        node.post(path + "/restore", "{\"wait\": \"25h\"}"),
                        node.post("/reload", "{\"wait\": \"1m\"}"),
                        node.post("/pools/app/failback", "{\"wait\": \"1m\"}")))
                .allMatch(response -> response.status() == 400);
        assertThat(node.json("/overrides").at("/overrides")).isEmpty();
    }

    @Test
    void restoreKeepsTheOverrideUntilTheServerPassesItsCheck() throws Exception {
        AdminNode node = startAlone("");
        assertExit(ctl(node, "maintain " + server + " --wait 1m"), 0);
        firstCheck.passes(false);

        assertExit(ctl(node, "restore " + server + " --wait 1s"), 1, "fails its check (L7", "the override stays");
        assertThat(state(node, "app")).isEqualTo("maintenance");
        firstCheck.passes(true);
        assertExit(ctl(node, "restore " + server + " --wait 1m"), 0, "up");
        assertExit(ctl(node, "restore " + server + " --wait 1m"), 0);
        assertThat(node.json("/events").toString()).doesNotContain("FAILOVER");

        firstCheck.passes(false);
        assertExit(ctl(node, "maintain " + server), 0);
        assertExit(ctl(node, "restore " + server + " --wait 1s --force"), 1, "is DOWN", "is cleared");
    }

    @Test
    void withoutAHealthCheckRestoreWaitsForThePort() throws Exception {
        AdminNode node = startAlone(unchecked("plain", "", server, second.address()));
        assertExit(ctl(node, "maintain plain/" + server + " --wait 1m"), 0);
        first.refuse();

        assertExit(ctl(node, "restore plain/" + server + " --wait 1s"), 1, "L4 refused");
        first.comeBack();
        assertExit(ctl(node, "restore plain/" + server + " --wait 1m"), 0);
    }

    @Test
    void anotherOperatorsChangeEndsTheWaitAndStays() throws Exception {
        AdminNode node = startAlone("");
        try (RawClient _ = connection(node)) {
            Future<Result> waiting = background.start(() -> ctl(node, "maintain " + server + " --wait 1m"));
            Await.until("maintenance", () -> state(node, "app").equals("maintenance"));
            assertExit(ctl(node, "restore " + server), 0);
            assertExit(Background.result(waiting), 1, "is in service: the override has expired, or someone");
        }

        assertExit(ctl(node, "maintain " + server), 0);
        firstCheck.passes(false);
        Future<Result> waiting = background.start(() -> ctl(node, "restore " + server + " --wait 1m"));
        awaitWaits(node, 1);
        assertExit(ctl(node, "maintain " + server + " --reason disk"), 0);
        firstCheck.passes(true);
        assertExit(Background.result(waiting), 1, "another override");
        assertThat(state(node, "app")).isEqualTo("maintenance");

        assertExit(ctl(node, "drain app/a"), 0);
        assertExit(ctl(node, "restore " + server + " --wait 1m"), 1, "is draining by another override");
    }

    @Test
    void waitsForAnEndpointThatHasLeftItsPoolAndForItsReturn() throws Exception {
        AdminNode node = startAlone("");
        String path = "/pools/app/endpoints/" + server;
        try (RawClient _ = connection(node)) {
            node.edit(text("n0", "").replaceFirst(".*address: \"" + server + "\".*\n", ""));
            node.change("/reload", "{}");
            assertThat(node.json(path).at("/inFlight").asInt()).isEqualTo(1);
            assertExit(ctl(node, "maintain app/" + server + " --wait 1s"), 1, "1 in flight");
        }
        assertExit(ctl(node, "maintain " + server + " --wait 1m"), 0, "removed from the pool");
        assertThat(node.get(path).status()).isEqualTo(404);

        assertExit(ctl(node, "restore " + server + " --wait 1s"), 1, "no pool has " + server);
        node.edit(text("n0", ""));
        node.change("/reload", "{}");
        assertThat(state(node, "app")).isEqualTo("maintenance");
        assertExit(ctl(node, "restore " + server + " --wait 1m"), 0);
    }

    @Test
    void anUpgradeEndsTheWaitAndItsOldProcessCountsAsBusy() throws Exception {
        AdminNode old = startAlone("");
        assertExit(ctl(old, "maintain " + server), 0);
        firstCheck.passes(false);
        Future<Result> waiting = background.start(() -> ctl(old, "restore " + server + " --wait 1m"));
        awaitWaits(old, 1);
        AdminNode node = old.upgrade();
        nodes.set(0, node);
        assertExit(Background.result(waiting), 1);
        assertThat(state(node, "app")).isEqualTo("maintenance");

        assertExit(ctl(node, "maintain " + server + " --wait 1s"), 1, "the old process of an upgrade");
        node.node().context().inheritance().onPredecessorEnded();
        assertExit(ctl(node, "maintain " + server + " --wait 1m"), 0);
    }

    @Test
    void anAddressInTooManyPoolsChangesNone() throws Exception {
        AdminNode node = startAlone(IntStream.range(0, 501)
                .mapToObj(pool -> unchecked("p" + pool, "", server, second.address()))
                .collect(Collectors.joining()));
        assertExit(ctl(node, "drain " + server), 0);

        assertExit(ctl(node, "drain " + second.address()), 1, "too many");
        assertThat(node.json("/overrides").at("/overrides")).hasSize(502);
        assertExit(ctl(node, "restore " + server + " --wait 1m"), 0);
        assertThat(node.json("/overrides").at("/overrides")).isEmpty();
    }

    @Test
    void waitsAreLimitedBlockNoOtherChangeAndEndWithTheirClients() throws Exception {
        AdminNode node = startAlone("");
        String body = "{\"state\": \"maintenance\", \"wait\": \"1h\", \"force\": true}";
        List<RawClient> callers = new ArrayList<>();
        try (RawClient _ = connection(node)) {
            for (int count = 1; count <= 32; count++) {
                callers.add(RawClient.connect(node.admin().address())
                        .send("POST /endpoints/%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                                        .formatted(server)
                                + "Content-Length: " + body.length() + "\r\n\r\n" + body));
                awaitWaits(node, count);
            }
            assertExit(ctl(node, "maintain app/b --wait 1m"), 1, "32 other calls are waiting");
            assertExit(ctl(node, "weight " + second.address() + " 3"), 0);
            assertThat(node.json("/overrides").at("/overrides")).hasSize(2);

            for (RawClient caller : callers) {
                caller.close();
            }
            awaitWaits(node, 0);
            assertThat(state(node, "app")).isEqualTo("maintenance");
        }
    }
}
