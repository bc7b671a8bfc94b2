package io.millrace.proxy.behaviour.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tunnel.TunnelBackend;
import io.millrace.proxy.testing.tunnel.TunnelClient;
import io.millrace.proxy.testing.tunnel.TunnelWay;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** WebSockets from clients of either version of HTTP to backends of either, in clear text and over TLS. */
@ExtendWith(CleanState.class)
@Tag("lab")
class TunnelWaysIT {
    /** More than all windows and buffers on the way in one direction. */
    private static final int BULK_BYTES = 1_500_000;

    private static final String IN_CLEAR_TEXT = "FROM_HTTP._TO_HTTP.";

    /** Each version of HTTP over TLS once on either side; what passes over every way is proved with the bytes of all. */
    private static final String ACROSS_OVER_TLS = "FROM_HTTP(.)_TO_HTTP(?!\\1)._OVER_TLS";

    @TempDir
    private static Path folder;

    private static TunnelWay.Trust trust;

    @AutoClose
    private TunnelBackend backend;

    @AutoClose
    private TestNode node;

    private TunnelWay way;

    @BeforeAll
    static void makeCertificates() {
        trust = TunnelWay.Trust.in(folder);
    }

    private void start(TunnelWay taken, List<String> listenerLines, List<String> poolLines) throws Exception {
        way = taken;
        backend = way.newBackend();
        node = TestNode.start(1, way.setup(trust, listenerLines, poolLines, backend.address()));
    }

    private void start(TunnelWay taken) throws Exception {
        start(taken, List.of(), List.of());
    }

    private TunnelClient open() throws IOException {
        return way.open(node.web());
    }

    /** A tunnel that stands. */
    private TunnelClient opened() throws IOException {
        TunnelClient client = open();
        assertThat(client.agreed()).as("status %d", client.status()).isTrue();
        assertThat(text(client, TunnelBackend.HELLO.length())).isEqualTo(TunnelBackend.HELLO);
        return client;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String text(TunnelClient client, int length) throws IOException {
        return new String(client.exactly(length), StandardCharsets.ISO_8859_1);
    }

    private static void requireEcho(TunnelClient client, String text) throws IOException {
        client.send(bytes(text));
        assertThat(text(client, text.length())).isEqualTo(text);
    }

    private void awaitEnding(Ending ending) {
        Await.until("the backend's end of the tunnel has seen " + ending, () -> backend.endingOrNull(0) == ending);
    }

    @ParameterizedTest
    @EnumSource
    void bytesPassUntouchedBothWaysAndTheEndOfTheClientReachesTheBackend(TunnelWay taken) throws Exception {
        start(taken);
        byte[] noise = new byte[BULK_BYTES];
        new SplittableRandom(way.ordinal()).nextBytes(noise);
        try (TunnelClient client = opened()) {
            assertThat(client.echo(noise)).isEqualTo(noise);
            client.endOutput();
            assertThat(text(client, TunnelBackend.LAST.length())).isEqualTo(TunnelBackend.LAST);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
        }
        awaitEnding(Ending.FIN);
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_ANY,
            names = {IN_CLEAR_TEXT, ACROSS_OVER_TLS})
    void theBackendMayEndFirstAndStillReceives(TunnelWay taken) throws Exception {
        start(taken);
        try (TunnelClient client = opened()) {
            backend.endOutput(0);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            client.send(bytes("still said"));
            Await.until("all received", () -> backend.received(0).equals("still said"));
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_ANY,
            names = {IN_CLEAR_TEXT, ACROSS_OVER_TLS})
    void aResetOfTheClientReachesTheBackend(TunnelWay taken) throws Exception {
        start(taken);
        try (TunnelClient client = opened()) {
            client.reset();
            awaitEnding(Ending.RESET);
        }
    }

    /** Over TLS the backend of these tests that speaks HTTP/1.1 says goodbye before every end, as the JDK makes it. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = ".*_TO_HTTP1_OVER_TLS")
    void aResetOfTheBackendReachesTheClient(TunnelWay taken) throws Exception {
        start(taken);
        try (TunnelClient client = opened()) {
            backend.reset(0);
            assertThat(client.ending()).isEqualTo(Ending.RESET);
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_ANY,
            names = {IN_CLEAR_TEXT, ACROSS_OVER_TLS})
    void whatIsSaidEarlyWaitsForTheBackendToAgree(TunnelWay taken) throws Exception {
        start(taken);
        backend.waits();
        try (TunnelClient client = open()) {
            client.send(bytes("early"));
            LoopTurns.await();
            Await.until("the opening", () -> backend.asked() == 1);
            assertThat(backend.received(0)).isEmpty();
            backend.agree();
            assertThat(client.agreed()).isTrue();
            assertThat(text(client, 8)).isEqualTo(TunnelBackend.HELLO + "early");
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_ANY,
            names = {IN_CLEAR_TEXT, ACROSS_OVER_TLS})
    void aRefusalIsAnOrdinaryAnswer(TunnelWay taken) throws Exception {
        start(taken);
        backend.refuses();
        try (TunnelClient client = open()) {
            assertThat(client.agreed()).isFalse();
            assertThat(client.status()).isEqualTo(403);
        }
        assertThat(node.meter("millrace.http.upgrades")).isZero();
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_ANY,
            names = {IN_CLEAR_TEXT, "FROM_HTTP(.)_TO_HTTP\\1_OVER_TLS"})
    void oneThatIsSilentEndsAfterItsOwnIdleTime(TunnelWay taken) throws Exception {
        start(taken, List.of(), List.of("timeouts: { tunnel-idle: 80ms, stream-idle: 1h }"));
        try (TunnelClient client = open()) {
            assertThat(client.agreed()).isTrue();
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            awaitEnding(Ending.FIN);
        }
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_ANY,
            names = {IN_CLEAR_TEXT, ACROSS_OVER_TLS})
    void itOutlivesItsEndpointItsPoolAndItsListener(TunnelWay taken) throws Exception {
        start(taken);
        try (TunnelClient client = opened();
                TunnelBackend other = way.newBackend()) {
            node.reload(way.setup(trust, List.of("max-connections: 7"), List.of(), other.address()));
            requireEcho(client, "without its endpoint");
            node.reload(withoutListener().replace("app", "rest"));
            requireEcho(client, "without its listener and its pool");
            client.endOutput();
            assertThat(text(client, TunnelBackend.LAST.length())).isEqualTo(TunnelBackend.LAST);
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            awaitEnding(Ending.FIN);
        }
    }

    private String withoutListener() {
        return "listeners: [ { name: other, bind: 127.0.0.1:0, protocol: tcp, pool: app } ]\n"
                + Setup.pool(List.of(), Setup.zone("a", "primary", backend.address()));
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_ANY,
            names = {IN_CLEAR_TEXT, "FROM_HTTP(.)_TO_HTTP\\1_OVER_TLS"})
    void theEndOfItsListenerLeavesItTheGraceThatIsInForceThen(TunnelWay taken) throws Exception {
        start(taken, List.of("timeouts: { tunnel-drain: 1h }"), List.of());
        try (TunnelClient client = opened()) {
            node.reload(way.setup(trust, List.of("timeouts: { tunnel-drain: 80ms }"), List.of(), backend.address()));
            requireEcho(client, "still");
            node.reload(withoutListener());
            assertThat(client.ending()).isEqualTo(Ending.FIN);
            awaitEnding(Ending.FIN);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"FROM_HTTP1_TO_HTTP2_OVER_TLS", "FROM_HTTP2_TO_HTTP1"})
    void aStopLeavesItTheGraceOfTheNode(TunnelWay taken) throws Exception {
        start(taken);
        try (TunnelClient client = opened()) {
            node.stop(Duration.ofMillis(50));
            assertThat(client.ending()).isEqualTo(Ending.RESET);
            awaitEnding(Ending.RESET);
        }
    }
}
