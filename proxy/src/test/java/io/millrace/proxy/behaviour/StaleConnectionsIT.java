package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A backend closes idle connections without notice, and its close crosses the next request. */
@ExtendWith(CleanState.class)
final class StaleConnectionsIT {
    private static final Duration STALE = Duration.ofMillis(1050);

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    private static void serveOnce(BackendConnection connection) throws IOException {
        connection.requestOrNull();
        connection.send(Answers.ok("ok"));
        connection.requestOrNull();
        connection.close();
    }

    private static String request(String method, int bytes) {
        return method + " / HTTP/1.1\r\nHost: a\r\nContent-Length: " + bytes + "\r\n\r\n" + "x".repeat(bytes);
    }

    private void leaveStaleConnection(String key) throws Exception {
        backend = RecordingBackend.start(StaleConnectionsIT::serveOnce);
        node = TestNode.start(1, Setup.http(List.of(key), List.of(), backend.address()));
        node.exchange(request("GET", 0));
        Pace.pause(STALE);
    }

    @Test
    void aPostReplacesAStaleConnection() throws Exception {
        leaveStaleConnection("");

        assertThat(node.exchange(request("POST", 1)).text()).isEqualTo("ok");
        Await.until("the stale connection closed", () -> backend.connection(0).seenEndingOrNull() == Ending.FIN);
        assertThat(backend.connection(0).received()).doesNotContain("POST");
    }

    @Tag("traffic")
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DELETE | 0     | ''                                       | true
            PUT    | 16384 | ''                                       | true
            PUT    | 16385 | ''                                       | false
            POST   | 0     | ''                                       | false
            POST   | 1     | retries: { count: 1, methods: [ POST ] } | true
            DELETE | 0     | retries: { count: 0 }                    | false
            """)
    void onlyARequestThatCanBeRetriedTriesIt(String method, int bytes, String key, boolean tried) throws Exception {
        leaveStaleConnection(key);

        assertThat(node.exchange(request(method, bytes)).text()).isEqualTo("ok");
        assertThat(backend.connection(0).received().contains(method + " /")).isEqualTo(tried);
    }

    @Tag("traffic")
    @Test
    void aConnectionWithALoginIsKept() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("ok"));
        node = TestNode.start(1, Setup.http(backend.address()));
        try (RawClient client = node.connect()) {
            client.exchange("GET / HTTP/1.1\r\nHost: a\r\nAuthorization: NTLM x\r\n\r\n");
            Pace.pause(STALE);
            client.exchange(request("POST", 1));
        }
        assertThat(backend.connections()).hasSize(1);
    }
}
