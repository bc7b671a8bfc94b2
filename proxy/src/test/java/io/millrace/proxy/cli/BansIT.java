package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.ReloadRig.ctl;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.TwoZones;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.PeerBans;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** {@code ctl ban}, {@code unban} and {@code bans} on one node. */
@Tag("admin")
class BansIT {
    static final String BANNED = "127.0.0.2";
    static final String OTHER = "127.0.0.3";
    static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @TempDir
    private Path directory;

    @AutoClose
    private final RecordingBackend backend = RecordingBackend.start(BackendScript.ok("ok"));

    @AutoClose
    private final UdpBackend datagrams = UdpBackend.start("a");

    @AutoClose
    private AdminNode node;

    BansIT() throws IOException {}

    private void start(String stateDir) throws Exception {
        node = AdminNode.start(
                directory, """
                node: { name: n0, workers: 1, transport: %s, state-dir: %s }
                admin: { bind: 127.0.0.1:0 }
                listeners:
                  - { name: web, bind: 127.0.0.1:0, protocol: http, pool: app, access-log: off,
                      http2: { enabled: on }, forwarded: { trusted-proxies: 127.0.0.1 } }
                  - { name: tcp, bind: 127.0.0.1:0, protocol: tcp, pool: app, access-log: off }
                  - { name: behind, bind: 127.0.0.1:0, protocol: tcp, pool: app, access-log: off,
                      proxy-protocol: { from: 127.0.0.4 } }
                  - { name: udp, bind: 127.0.0.1:0, protocol: udp, pool: datagrams, access-log: off }
                pools:
                  - { name: app, health-check: off, endpoints: [ '%s' ] }
                  - { name: datagrams, health-check: off, endpoints: [ '%s' ] }
                """.formatted(TestTransport.name(), stateDir, backend.address(), datagrams.endpoint()));
    }

    private InetSocketAddress address(String listener) {
        return node.node().addresses(listener).get(0);
    }

    static RawClient connect(String client, InetSocketAddress to) throws IOException {
        return RawClient.over(new Socket(to.getAddress(), to.getPort(), IpLiteral.parseOrNull(client), 0));
    }

    static boolean isServed(String client, InetSocketAddress to, String request) {
        try (RawClient connection = connect(client, to)) {
            return connection.exchange(request).status() == 200;
        } catch (IOException refused) {
            return false;
        }
    }

    private boolean isServed(String client) {
        return isServed(client, address("web"), GET);
    }

    private static String proxied(String client) {
        return "PROXY TCP4 " + client + " 192.0.2.1 1000 80\r\n" + GET;
    }

    private double count(String metric, String listener) {
        return node.node()
                .context()
                .metrics()
                .get(metric)
                .tags("listener", listener, "reason", "banned")
                .functionCounter()
                .count();
    }

    @Test
    void anAddressMayComeWithItsLineEndOrInvisibleCharactersAndAWrongOneIsShown() throws Exception {
        start("off");

        assertThat(ctl(node, 0, "ban \ufeff" + BANNED + "\r")).startsWith(BANNED + " is banned");
        assertThat(isServed(BANNED)).isFalse();
        assertThat(ctl(node, 2, "ban 192.0.2.1:80")).contains("address \"192.0.2.1:80\" (expected: an IP address");
    }

    @Test
    @Tag("lab")
    void aBanEndsAndRefusesOneClientOnEveryListenerUntilItIsRemoved() throws Exception {
        start("off");
        try (RawClient http = connect(BANNED, address("web"));
                RawClient tcp = connect(BANNED, address("tcp"));
                RawClient behind = connect("127.0.0.4", address("behind"));
                RawClient other = connect(OTHER, address("web"));
                UdpClient udp = UdpClient.from(BANNED, address("udp"))) {
            http.exchange(GET);
            tcp.exchange(GET);
            behind.exchange(proxied(BANNED));
            assertThat(udp.ask("hi")).isEqualTo("a:hi");

            assertThat(ctl(node, 0, "ban ::ffff:" + BANNED + " --reason scraper"))
                    .matches("(?s)127.0.0.2 is banned, until .*Z, by .*: scraper\\s*");

            assertThat(List.of(http.ending(), tcp.ending(), behind.ending()))
                    .containsExactly(Ending.FIN, Ending.RESET, Ending.RESET);
            assertThat(other.exchange(GET).status()).isEqualTo(200);
            assertThat(isServed(BANNED)).isFalse();
            assertThat(isServed(BANNED, address("tcp"), GET)).isFalse();
            assertThat(isServed("127.0.0.4", address("behind"), proxied(BANNED)))
                    .isFalse();
            assertThat(isServed("127.0.0.4", address("behind"), proxied(OTHER))).isTrue();
            assertThat(count("millrace.listener.entrance.failures", "tcp")).isEqualTo(1);
            udp.send("dropped");
            Await.until("the datagram is dropped", () -> count("millrace.udp.datagrams.dropped", "udp") == 1);

            JsonNode ban = node.json("/bans").at("/bans/0");
            assertThat(Duration.between(
                            Instant.parse(ban.get("at").asString()),
                            Instant.parse(ban.get("until").asString())))
                    .hasHours(1);
            assertThat(ctl(node, 0, "status")).contains("bans: 1");
            ctl(node, 0, "unban " + BANNED);
            assertThat(isServed(BANNED)).isTrue();
            assertThat(udp.ask("again")).isEqualTo("a:again");
            TwoZones.awaitValue(node, "/events?after=0", "/events/1/event", "CLIENT_UNBANNED");
            assertThat(node.json("/status").has("bans")).isFalse();
        }
    }

    @Test
    void aClientBehindATrustedProxyGets403AndLosesItsDownloadWhileTheProxyStays() throws Exception {
        start("off");
        String forwarded = "GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: %s\r\n\r\n";
        backend.script(BackendScript.onceAndHold("HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\npart"));
        try (RawClient one = RawClient.connect(address("web"));
                Http2Client two = Http2Client.connect(address("web"))) {
            two.headers(1, true, Http2Client.request("GET", "/", "x-forwarded-for", "2001:db8::7"))
                    .next(Http2Client.DATA);
            backend.script(BackendScript.ok("ok"));

            ctl(node, 0, "ban 2001:db8::/64");

            assertThat(two.next(Http2Client.RST_STREAM).stream()).isEqualTo(1);
            assertThat(one.exchange(forwarded.formatted("2001:db8::8")).status())
                    .isEqualTo(403);
            assertThat(one.exchange(forwarded.formatted("2001:db8:1::8")).status())
                    .isEqualTo(200);
            assertThat(isServed(OTHER, address("web"), forwarded.formatted("2001:db8::8")))
                    .as("a claim of a client that is no trusted proxy")
                    .isTrue();
        }
    }

    @Test
    void aRiskyOrWrongBanChangesNothing() throws Exception {
        start("off");

        assertThat(ctl(node, ExitCode.FAILED, "ban 127.0.0.0/30")).contains("trusted proxy of listener web");
        assertThat(ctl(node, ExitCode.FAILED, "ban 127.0.0.4")).contains("trusted proxy of listener behind");
        assertThat(ctl(node, ExitCode.FAILED, "ban 10.0.0.0/15")).contains("wider than /16", "--force");
        assertThat(ctl(node, ExitCode.FAILED, "ban 2001:db8::/31")).contains("wider than /32");
        assertThat(ctl(node, ExitCode.MISUSED, "ban example.com")).contains("an IP address or block");
        assertThat(ctl(node, ExitCode.MISUSED, "ban 10.0.0.1/24")).contains("10.0.0.0/24");
        assertThat(ctl(node, ExitCode.MISUSED, "ban 10.0.0.1 --for 5")).contains("a duration");
        assertThat(ctl(node, ExitCode.FAILED, "ban 10.0.0.1 --scope cluster")).contains("no cluster");
        assertThat(ctl(node, ExitCode.FAILED, "unban 10.0.0.1")).contains("no ban of 10.0.0.1");
        assertThat(ctl(node, ExitCode.MISUSED, "bans nobody")).contains("an IP address or block");
        assertThat(ctl(node, 0, "bans")).contains("no bans");

        ctl(node, 0, "ban 0.0.0.0/0 --force");
        assertThat(isServed("127.0.0.1")).isFalse();
        assertThat(ctl(node, 0, "bans")).as("the admin port").contains("0.0.0.0/0");
    }

    @Test
    void overlappingBansAreListedAndEndOneByOne() throws Exception {
        start("off");
        Stream.of("10.0.0.0/16", "10.0.0.7", "10.1.0.7").forEach(address -> ctl(node, 0, "ban " + address));

        assertThat(ctl(node, 0, "bans --limit 1 --offset 1"))
                .contains("10.0.0.7", "and 1 more; --offset 2")
                .doesNotContain("10.1.0.7");
        assertThat(node.json("/bans?address=10.0.0.0/24").findValuesAsString("address"))
                .containsExactly("10.0.0.7", "10.0.0.0/16");
        assertThat(ctl(node, 0, "unban 10.0.0.7")).contains("still refused, because 10.0.0.0/16 is banned");
        assertThat(ctl(node, ExitCode.FAILED, "unban 10.0.0.7")).contains("block that holds it: 10.0.0.0/16");

        ctl(node, 0, "ban " + BANNED + " --for 1s");
        Await.until("the ban has expired", () -> isServed(BANNED));
    }

    @Test
    void aBanOutlastsAReloadARollbackAndAnUpgradeWithoutAStateDirectory() throws Exception {
        start("off");
        ctl(node, 0, "ban " + BANNED);
        Path file = directory.resolve("lb.yaml");
        node.edit(Files.readString(file).replace("name: tcp", "name: relay"));

        ctl(node, 0, "reload");
        ctl(node, 0, "rollback");
        node = node.upgrade();

        assertThat(isServed(BANNED)).isFalse();
        assertThat(isServed(OTHER)).isTrue();
    }

    @Test
    void bansHaveTheirOwnLimitAndAChangeWritesOneFile() throws Exception {
        start("state");
        List<String> many = IntStream.range(0, 99_999)
                .mapToObj(i -> "10.%d.%d.%d".formatted(i >> 16, (i >> 8) & 255, i & 255))
                .toList();
        PeerBans.ban(node.node(), many, Duration.ofHours(1));
        ctl(node, 0, "ban " + BANNED);

        assertThat(ctl(node, ExitCode.FAILED, "ban " + OTHER)).contains("100000 bans, which is the limit");
        ctl(node, 0, "drain app/" + backend.address());
        assertThat(ctl(node, 0, "bans").lines()).hasSize(102);
        // A stop waits only briefly for the disk, and all 256 files are being written.
        Await.until(
                Duration.ofMinutes(1),
                () -> "all bans are stored",
                () -> assertDoesNotThrow(() -> node.change("/bans", "{\"address\": \"127.0.0.2\"}"))
                        .at("/delivery/stored")
                        .asBoolean());
        node.close();
        start("state");
        assertThat(node.json("/status").at("/bans/active").asInt()).isEqualTo(100_000);

        List<Object> before = storedFiles();
        assertThat(node.change("/bans/remove", "{\"address\": \"127.0.0.2\"}")
                        .at("/delivery/stored")
                        .asBoolean())
                .isTrue();
        assertThat(storedFiles())
                .hasSize(256)
                .filteredOn(file -> !before.contains(file))
                .hasSize(1);
    }

    private List<Object> storedFiles() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("state/bans"))) {
            return files.<Object>map(file -> List.of(file, file.toFile().lastModified()))
                    .toList();
        }
    }
}
