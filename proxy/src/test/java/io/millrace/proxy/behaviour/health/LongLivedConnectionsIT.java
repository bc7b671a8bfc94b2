package io.millrace.proxy.behaviour.health;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.PoolTimeouts;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Idle timeouts and TCP keepalive, which decide how long a silent connection lives. */
@ExtendWith(CleanState.class)
class LongLivedConnectionsIT {

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void startBackend() throws IOException {
        backend = RecordingBackend.start(BackendScript.ok("ok"));
    }

    private String setup(String protocol, List<String> listenerLines, List<String> poolLines) {
        return Setup.listener("web", protocol, listenerLines)
                + Setup.pool(poolLines, Setup.zone("a", "primary", backend.address()));
    }

    private PoolTimeouts timeouts(String... poolLines) {
        return TestNode.config(1, setup("tcp", List.of(), List.of(poolLines)))
                .pools()
                .get(0)
                .timeouts();
    }

    @Test
    void layer4AndHttpHaveTheirOwnIdleDefaultsAndOneKey() {
        assertThat(timeouts().relayIdle()).isEqualTo(Duration.ofHours(1));
        assertThat(timeouts().streamIdle()).isEqualTo(Duration.ofMinutes(5));
        PoolTimeouts set = timeouts("timeouts: { stream-idle: 7s }");
        assertThat(List.of(set.relayIdle(), set.streamIdle())).containsOnly(Duration.ofSeconds(7));
        PoolTimeouts off = timeouts("timeouts: { stream-idle: off, tunnel-idle: off }");
        assertThat(List.of(off.relayIdle(), off.streamIdle(), off.tunnelIdle())).containsOnly(PoolTimeouts.NEVER);
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http"})
    void bothSocketsHaveKeepaliveByDefault(String protocol) throws Exception {
        node = TestNode.start(setup(protocol, List.of(), List.of("timeouts: { stream-idle: off }")));
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(Watched.GET).text()).isEqualTo("ok");
            awaitClientSide(client, 60);
            awaitBackendSide(0, 60);
            assertThat(client.exchange(Watched.GET).body()).asString(US_ASCII).isEqualTo("ok");
        }
    }

    @Test
    void aReloadChangesKeepaliveForNewConnections() throws Exception {
        node = TestNode.start(setup("tcp", List.of(), List.of()));
        node.reload(setup("tcp", List.of("tcp-keepalive: { idle: 10m }"), List.of("tcp-keepalive: { idle: 20m }")));
        try (RawClient client = node.connect()) {
            awaitClientSide(client, 600);
            awaitBackendSide(0, 1200);
        }
        node.reload(setup("tcp", List.of("tcp-keepalive: off"), List.of()));
        try (RawClient client = node.connect()) {
            awaitBackendSide(1, 60);
            assertThat(secondsToProbe(
                            node.web().getPort(), client.localAddress().getPort()))
                    .isNegative();
        }
    }

    private void awaitClientSide(RawClient client, int idleSeconds) {
        awaitTimer(node.web().getPort(), client.localAddress().getPort(), idleSeconds);
    }

    private void awaitBackendSide(int connection, int idleSeconds) {
        awaitTimer(backend.connection(connection).peer().getPort(), backend.port(), idleSeconds);
    }

    private static void awaitTimer(int localPort, int remotePort, int idleSeconds) {
        Await.until("a keepalive timer of " + idleSeconds + " s", () -> {
            long seconds = secondsToProbe(localPort, remotePort);
            return seconds <= idleSeconds && seconds > idleSeconds / 2;
        });
    }

    /** Reads the kernel's socket table, where timer 02 is keepalive, in hundredths of a second. Returns -1 for none. */
    private static long secondsToProbe(int localPort, int remotePort) {
        Pattern socket = Pattern.compile(":%04X \\w+:%04X 01 \\w+:\\w+ 02:(\\w+)".formatted(localPort, remotePort));
        Matcher line = socket.matcher(table("tcp") + table("tcp6"));
        return line.find() ? Long.parseLong(line.group(1), 16) / 100 : -1;
    }

    private static String table(String name) {
        Path path = Path.of("/proc/net", name);
        try {
            return Files.exists(path) ? Files.readString(path) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
