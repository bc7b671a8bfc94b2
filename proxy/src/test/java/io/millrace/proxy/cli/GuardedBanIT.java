package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.ReloadRig.ctl;
import static io.millrace.proxy.cli.ReloadRig.ctlInBackground;
import static io.millrace.proxy.cli.ReloadRig.under;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.millrace.proxy.testing.udp.UdpClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An operator denies a heavy client under the reload guard. */
@Tag("config")
class GuardedBanIT {
    private static final String HEAVY = "127.0.0.2";
    private static final String OTHER = "127.0.1.3";
    private static final String NOBODY = "192.0.2.1";
    private static final String GUARDED = "reload --guard 2s";

    enum Place {
        HTTP("protocol: http, pool: app, access: { deny: %s }"),
        TCP("protocol: tcp, pool: app, access: { deny: %s }"),
        UDP("protocol: udp, pool: datagrams, access: { deny: %s }"),
        BEHIND_PROXY("protocol: http, pool: app, forwarded: { trusted-proxies: 127.0.0.1 }, access: { deny: %s }"),
        ROUTE("protocol: http, routes: [ { pool: app, access: { deny: %s } } ]");

        final String keys;

        Place(String keys) {
            this.keys = keys;
        }
    }

    @TempDir
    private Path directory;

    @AutoClose
    private final RecordingBackend backend = RecordingBackend.start(BackendScript.ok("ok"));

    @AutoClose
    private final UdpBackend datagrams = UdpBackend.start("one");

    @AutoClose
    private AdminNode node;

    private Place place = Place.HTTP;

    GuardedBanIT() throws IOException {}

    private String file(String denied) {
        String pool = place == Place.UDP
                ? "name: datagrams, health-check: off, endpoints: [ '%s' ]".formatted(datagrams.endpoint())
                : "name: app, endpoints: [ '%s' ]".formatted(backend.address());
        return """
                admin: { bind: 127.0.0.1:0 }
                listeners: [ { name: web, bind: 127.0.0.1:0, access-log: off, %s } ]
                pools: [ { %s } ]
                """.formatted(place.keys.formatted(denied), pool);
    }

    private InetSocketAddress address() {
        return node.node().addresses("web").get(0);
    }

    private RawClient connectFrom(String client) throws IOException {
        return RawClient.over(
                new Socket(address().getAddress(), address().getPort(), IpLiteral.parseOrNull(client), 0));
    }

    /** Returns the status, or 0 without a response. */
    private int send(String client) {
        if (place == Place.UDP) {
            try (UdpClient sender = UdpClient.from(client, address())) {
                sender.send("hello");
                return 0;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        try (RawClient connection = connectFrom(place == Place.BEHIND_PROXY ? "127.0.0.1" : client)) {
            return connection
                    .exchange("GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: " + client + "\r\n\r\n")
                    .status();
        } catch (IOException refused) {
            return 0;
        }
    }

    private void sendFromBoth() {
        send(HEAVY);
        send(OTHER);
    }

    private void startAndDeny(Place where, String denied) throws Exception {
        place = where;
        node = AdminNode.start(directory, file(NOBODY));
        IntStream.range(0, 25).forEach(round -> sendFromBoth());
        node.edit(file(denied));
    }

    @ParameterizedTest
    @EnumSource
    void theBanOfOneAddressStaysWhileOthersAreServed(Place where) throws Exception {
        startAndDeny(where, HEAVY);

        assertThat(under(this::sendFromBoth, ctlInBackground(node, 0, GUARDED))).doesNotContain("reverted");
        assertThat(send(HEAVY)).isIn(0, 403);
    }

    @ParameterizedTest
    @EnumSource
    void aBanThatLocksEveryoneOutIsReverted(Place where) throws Exception {
        startAndDeny(where, "[ %s, %s ]".formatted(HEAVY, OTHER));

        assertThat(under(this::sendFromBoth, ctlInBackground(node, 1, "reload --guard 4s")))
                .contains("reverted: listener web: ", "denied");
    }

    @ParameterizedTest
    @EnumSource(names = "ROUTE", mode = EnumSource.Mode.EXCLUDE)
    void refusalsByCtlBanRevertNoReload(Place where) throws Exception {
        startAndDeny(where, "192.0.2.2");
        ctl(node, 0, "ban " + HEAVY);

        assertThat(under(this::sendFromBoth, ctlInBackground(node, 0, GUARDED))).doesNotContain("reverted");
    }

    @Test
    void aDeniedNetworkIsRevertedAlthoughOthersAreServed() throws Exception {
        startAndDeny(Place.HTTP, "127.0.0.0/24");

        assertThat(under(this::sendFromBoth, ctlInBackground(node, 1, "reload --guard 10m")))
                .contains("reverted: listener web: ", "rise is in denied");
        assertThat(send(HEAVY)).isEqualTo(200);
    }

    @Test
    void aRollbackToABanClosesTheConnectionsThatCameMeanwhile() throws Exception {
        node = AdminNode.start(directory, file(HEAVY));
        node.edit(file(NOBODY));
        ctl(node, 0, "reload");
        try (RawClient heavy = connectFrom(HEAVY)) {
            assertThat(heavy.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status())
                    .isEqualTo(200);

            ctl(node, 0, "rollback");

            assertThat(heavy.ending()).isEqualTo(Ending.FIN);
        }
    }
}
