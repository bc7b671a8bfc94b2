package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Which client is bound to which endpoint. */
@ExtendWith(CleanState.class)
@Tag("lab")
class SessionsIT {

    @TempDir
    private Path folder;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private AdminNode node;

    private void start(String on) throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("hello"));
        node = AdminNode.start(folder, """
                admin: { bind: 127.0.0.1:0 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
                pools:
                  - name: app
                    affinity: { table: { on: %s, size: 5000 } }
                    zones: [ { name: a, endpoints: [ "%s" ] } ]
                """.formatted(on, backend.address()));
    }

    private void ask(String fields) throws IOException {
        try (RawClient client = RawClient.connect(node.node().addresses("web").get(0))) {
            client.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n");
        }
    }

    private boolean isBound(String client) {
        try {
            JsonNode session = node.json("/sessions/app?client=" + client);
            return session.at("/endpoint").asString().equals(backend.address());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void byTheAddressOfAClient() throws Exception {
        start("source");
        assertThat(isBound("127.0.0.1")).isFalse();
        ask("");
        Await.until("the client is known", () -> isBound("127.0.0.1"));
        assertThat(isBound("127.0.0.2")).isFalse();
        JsonNode table = node.json("/sessions").at("/tables/0");
        assertThat(table.at("/pool").asString()).isEqualTo("app");
        assertThat(table.at("/on").asString()).isEqualTo("source");
        assertThat(table.at("/sessions").asInt()).isOne();
    }

    @Test
    void byTheValueOfAHeader() throws Exception {
        start("{ header: X-User }");
        ask("X-User: anna+1\r\n");
        Await.until("the client is known", () -> isBound("anna%2B1"));
        assertThat(isBound("anna")).isFalse();
    }

    @Test
    void refusesWhatIsNoClient() throws Exception {
        start("source");
        assertThat(node.get("/sessions/app?client=anna").status()).isEqualTo(400);
        assertThat(node.get("/sessions/app").status()).isEqualTo(400);
        assertThat(node.get("/sessions/other?client=127.0.0.1").status()).isEqualTo(404);
    }
}
