package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Who is connected, since when, with whom, and what was carried. */
@ExtendWith(CleanState.class)
@Tag("lab")
class ConnectionsIT {

    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @TempDir
    private Path folder;

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private AdminNode node;

    private final CountDownLatch finish = new CountDownLatch(1);

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            if (request.target().equals("/slow")) {
                Await.passed(finish);
            }
            return Answers.ok("x".repeat(1000));
        }));
        node = AdminNode.start(folder, """
                admin: { bind: 127.0.0.1:0 }
                listeners:
                  - { name: web, bind: 127.0.0.1:0, protocol: http, pool: app }
                  - { name: raw, bind: 127.0.0.1:0, protocol: tcp, pool: app }
                pools: [ { name: app, zones: [ { name: a, endpoints: [ "%s" ] } ] } ]
                """.formatted(backend.address()));
    }

    /** A client that has had an answer: those after it are younger. */
    private RawClient served(String listener) throws Exception {
        RawClient client = RawClient.connect(node.node().addresses(listener).get(0));
        client.exchange(GET);
        return client;
    }

    private static String name(RawClient client) {
        return "127.0.0.1:" + client.localAddress().getPort();
    }

    private JsonNode list(String query) {
        try {
            return node.json("/connections" + query).at("/connections");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void theOldestOrTheBusiestFirst() throws Exception {
        try (RawClient old = served("web");
                RawClient busy = served("raw");
                RawClient waiting = served("web")) {
            for (int i = 1; i < 5; i++) {
                busy.exchange(GET);
            }
            waiting.send(GET.replace("GET /", "GET /slow"));
            Await.until(
                    "the request is under way",
                    () -> list("").findValues("endpoint").size() == 2);

            JsonNode all = node.json("/connections");
            assertThat(all.at("/open").asInt()).isEqualTo(3);
            assertThat(all.at("/connections").findValuesAsString("client"))
                    .containsExactly(name(old), name(busy), name(waiting));
            assertThat(all.at("/connections").findValuesAsString("listener")).containsExactly("web", "raw", "web");
            assertThat(all.at("/connections").findValuesAsString("endpoint"))
                    .containsExactly(backend.address(), backend.address());
            assertThat(all.at("/connections/0").has("endpoint")).isFalse();

            JsonNode first = list("?by=bytes&limit=1");
            assertThat(first.size()).isOne();
            if (!TestTransport.name().equals("nio")) {
                assertThat(first.at("/0/client").asString()).isEqualTo(name(busy));
                assertThat(first.at("/0/receivedBytes").asInt()).isEqualTo(5 * GET.length());
                assertThat(first.at("/0/sentBytes").asInt()).isGreaterThan(4000);
            }
            finish.countDown();
            assertThat(waiting.response().status()).isEqualTo(200);
        }
    }
}
