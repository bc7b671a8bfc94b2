package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The proxy closes a backend connection before the limits in the backend's Keep-Alive header are reached. */
@ExtendWith(CleanState.class)
class BackendKeepAliveIT {
    private static final String POST = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx";

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    private void start(String keepAlive) throws Exception {
        backend = RecordingBackend.start(
                BackendScript.http(request -> Answers.ok("ok", "Keep-Alive: " + keepAlive + "\r\n")));
        node = TestNode.start(1, Setup.http(backend.address()));
    }

    @ParameterizedTest
    @CsvSource({"''", "Authorization: NTLM x"})
    void anIdleConnectionIsClosedBeforeTheAnnouncedTimeout(String header) throws Exception {
        start("timeout=1");
        try (var client = node.connect()) {
            client.exchange(header.isEmpty() ? POST : POST.replace("Host:", header + "\r\nHost:"));
            LoopTurns.awaitRunning(Duration.ofMillis(650));

            assertThat(client.exchange(POST).text()).isEqualTo("ok");
            assertThat(backend.connections()).hasSize(2);
            Await.until(
                    "connection closed by the proxy",
                    () -> backend.connection(0).seenEndingOrNull() == Ending.FIN);
        }
    }

    @ParameterizedTest
    @CsvSource({"timeout=0, 6", "max=1, 6", "max=3, 2", "'timeout=30, max=100', 1"})
    void connectionsAreReusedAsFarAsAnnounced(String keepAlive, int connections) throws Exception {
        start(keepAlive);
        for (int i = 0; i < 6; i++) {
            assertThat(node.exchange(POST).text()).isEqualTo("ok");
        }
        assertThat(backend.connections()).hasSize(connections);
    }

    @Test
    void theHeaderIsNotForwarded() throws Exception {
        start("timeout=5");
        assertThat(node.exchange(POST).fields().has("keep-alive")).isFalse();
    }
}
