package io.millrace.proxy.feature.gtm;

import static io.millrace.proxy.testing.udp.GtmSetup.EAST;
import static io.millrace.proxy.testing.udp.GtmSetup.WEST;
import static io.millrace.proxy.testing.udp.GtmSetup.WWW;
import static io.millrace.proxy.testing.udp.GtmSetup.client;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.name.DnsExchange;
import io.millrace.proxy.node.Node;
import io.millrace.proxy.node.UpgradedNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.GtmSetup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Type;

/** A name server gives no address that is not known to be the right one. */
@ExtendWith(CleanState.class)
@ExpectedLog("pool=gtm:")
@Tag("lab")
class GtmFirstChecksIT {
    private final CountDownLatch checksRespond = new CountDownLatch(1);
    private volatile String head = "200 OK";
    private final RecordingBackend east = RecordingBackend.start(BackendScript.http(request -> {
        Await.passed(checksRespond);
        return "HTTP/1.1 " + head + "\r\nContent-Length: 0\r\n\r\n";
    }));

    GtmFirstChecksIT() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        checksRespond.countDown();
        east.close();
    }

    private String checkingEast() {
        return GtmSetup.checkingEast(east.port(), "/").replace("timeout: 5s", "timeout: 30s");
    }

    /** The response codes over UDP and TCP. */
    private static List<Integer> rcodes(Node node, String name, int type) throws IOException {
        Message query = Message.newQuery(org.xbill.DNS.Record.newRecord(Name.fromString(name + "."), type, DClass.IN));
        InetSocketAddress server = client(node).server();
        Duration timeout = Duration.ofSeconds(10);
        return List.of(
                DnsExchange.overUdp(query, server, timeout).getRcode(),
                DnsExchange.overTcp(query, server, timeout).getRcode());
    }

    private static boolean ready(Node node) {
        return node.context().part(NodeGtm.class).unreadyReason() == null;
    }

    @ParameterizedTest
    @CsvSource({"200 OK, " + EAST, "503 Down, " + WEST})
    void aStartRespondsWithServfailUntilTheVerdict(String verdict, String address) throws Exception {
        head = verdict;
        try (TestNode node = TestNode.start(checkingEast())) {
            assertThat(rcodes(node.node(), WWW, Type.A)).containsOnly(Rcode.SERVFAIL);
            assertThat(rcodes(node.node(), WWW, Type.ANY)).containsOnly(Rcode.SERVFAIL);
            assertThat(rcodes(node.node(), "gtm.example", Type.NS)).containsOnly(Rcode.NOERROR);
            assertThat(client(node.node()).resolve(WWW, "203.0.113.0")).containsExactly(WEST);
            assertThat(ready(node.node())).isFalse();

            checksRespond.countDown();

            Await.until("it is ready", () -> ready(node.node()));
            assertThat(client(node.node()).resolve(WWW)).containsExactly(address);
        }
    }

    @Test
    void aNodeThatChecksItsOwnListenerDoesNotFailOverAtItsStart() throws Exception {
        int port = ReservedPort.next();
        String listener = """
                listeners: [ { name: web, bind: "127.0.0.1:%d", protocol: tcp, pool: web } ]
                pools: [ { name: web, endpoints: [ "%s" ] } ]
                """.formatted(port, east.address());
        try (TestNode node = TestNode.start(GtmSetup.checkingEast(port, "/") + listener)) {
            assertThat(ready(node.node())).isTrue();

            checksRespond.countDown();

            client(node.node()).await(WWW, EAST);
        }
    }

    @Test
    void aReloadDelaysOnlyTheServiceThatItAdds() throws Exception {
        try (TestNode node = TestNode.start(GtmSetup.twoRegions())) {
            node.reload(checkingEast() + GtmSetup.services(1));

            assertThat(rcodes(node.node(), "s0.gtm.example", Type.A)).containsOnly(Rcode.SERVFAIL);
            assertThat(client(node.node()).resolve(WWW)).containsExactly(EAST);
            assertThat(ready(node.node())).isTrue();

            checksRespond.countDown();
            client(node.node()).await("s0.gtm.example", EAST);
        }
    }

    @Test
    void anUpgradeGoesOnAnswering(@TempDir Path directory) throws Exception {
        String settings = "node: { name: test, workers: 1 }\n";
        try (UpgradedNode node = new UpgradedNode(directory, settings + GtmSetup.twoRegions())) {
            node.edit(settings + checkingEast());
            node.upgrade();

            assertThat(client(node.node()).resolve(WWW)).containsExactly(EAST);
            assertThat(ready(node.node())).isTrue();
        }
    }

    @Test
    void anAddressOfAnotherServiceIsNoLastResort() throws Exception {
        String text = checkingEast()
                .replace(", backup: [ west ]", "")
                .replace("type: http,", "type: http, identity: { field: X-Service, value: shop },");
        checksRespond.countDown();
        head = "503 Down";
        try (TestNode node = TestNode.start(text)) {
            client(node.node()).await(WWW, EAST);

            head = "200 OK";
            Await.until("no address", () -> client(node.node()).resolve(WWW).isEmpty());
            node.reload(text);
            assertThat(rcodes(node.node(), WWW, Type.A)).containsOnly(Rcode.SERVFAIL);

            head = "503 Down\r\nX-Service: shop";
            client(node.node()).await(WWW, EAST);
        }
    }
}
