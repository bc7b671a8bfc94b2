package io.millrace.proxy.node.problems;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Real clients go unserved at a node whose status nobody has asked for. */
@ExtendWith(CleanState.class)
@ExpectedLog({"No space left", "last lines", "turned away"})
@Tag("lab")
class ProblemWatchIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @TempDir
    private Path directory;

    private static RawClient connect(AdminNode node, String listener) throws IOException {
        return RawClient.connect(node.node().addresses(listener).get(0));
    }

    private static long events(AdminNode node, String kind) {
        return node.node().health().transitions().stream()
                .filter(event -> event.kind().name().equals(kind))
                .count();
    }

    private static List<String> problems(AdminNode node) throws IOException {
        return node.json("/status").at("/problems/items").findValuesAsString("text");
    }

    @Test
    void aFullDiskIsAProblemUntilTheLogIsMoved() throws Exception {
        String config = """
                admin: { bind: 127.0.0.1:0 }
                listeners:
                  - { name: web, bind: 127.0.0.1:0, protocol: http, access-log: { to: %s }, routes: [ { respond: { status: 200 } } ] }
                """;
        try (AdminNode node = AdminNode.start(directory, config.formatted("/dev/full"));
                RawClient client = connect(node, "web")) {
            client.exchange(GET);
            Await.until("the alarm", () -> events(node, "LOG_FAILING") == 1);
            assertThat(problems(node)).singleElement().asString().contains("log /dev/full", "No space left on device");
            node.edit(config.formatted("access.log"));
            node.change("/reload", "{}");
            Await.until("its end", () -> events(node, "LOG_RESTORED") == 1);
            assertThat(problems(node)).isEmpty();
        }
    }

    @Test
    @Tag("overload")
    void requestsWhoseClientsHaveLeftDoNotPileUp() throws Exception {
        try (RecordingBackend backend =
                        RecordingBackend.start(BackendScript.once("HTTP/1.1 204 X\r\nConnection: close\r\n\r\n"));
                TestNode node = TestNode.start(Setup.http(
                        List.of("timeouts: { abort-on-close: off }"), List.of("ejection: off"), backend.address()))) {
            node.exchange(GET);
            backend.script(BackendScript.silent());
            Endpoint endpoint = node.node().inForce().pools().get(0).endpoints().get(0);
            EndpointPlace place = new EndpointPlace(endpoint);
            BooleanSupplier hangsLater = () -> {
                place.sample(NanoClock.now() + Duration.ofSeconds(11).toNanos());
                return place.hangs();
            };
            List<RawClient> clients = new ArrayList<>();
            while (!hangsLater.getAsBoolean() && clients.size() < 10) {
                clients.add(node.connect().send(GET));
                assertThat(clients.get(0).silentFor(700)).isTrue();
            }
            assertThat(place.hangs()).isTrue();
            for (RawClient client : clients) {
                client.close();
            }
            Await.until("no client waits", () -> !hangsLater.getAsBoolean());
            assertThat(endpoint.inFlight()).isEqualTo(clients.size());
            backend.script(BackendScript.ok("late"));
            for (BackendConnection each : List.copyOf(backend.connections())) {
                each.close();
            }
            Await.until(
                    "all have ended",
                    () -> endpoint.inFlight() == 0 && endpoint.withoutClient().get() == 0);
        }
    }

    @Test
    @Tag("overload")
    void slowPoolsAQueueAndAFullListenerEachHaveOneProblem() throws Exception {
        BackendScript hangsAfterOne = BackendScript.onceAndHold("HTTP/1.1 204 No Content\r\n\r\n");
        try (RecordingBackend backend = RecordingBackend.start(hangsAfterOne);
                AdminNode node = AdminNode.start(directory, """
                        admin: { bind: 127.0.0.1:0 }
                        listeners:
                          - { name: slow, bind: 127.0.0.1:0, protocol: http, pool: slow }
                          - { name: hung, bind: 127.0.0.1:0, protocol: http, pool: hung }
                          - { name: queue, bind: 127.0.0.1:0, protocol: tcp, pool: queue }
                          - { name: full, bind: 127.0.0.1:0, protocol: http, pool: slow, max-connections: 1 }
                        pools:
                          - { name: slow, endpoints: [ "%1$s" ] }
                          - { name: hung, endpoints: [ "%1$s" ] }
                          - { name: queue, endpoints: [ "%1$s" ], limits: { per-endpoint: 1, queue-timeout: 100ms } }
                        """.formatted(backend.address()))) {
            List<RawClient> patient = new ArrayList<>();
            for (String listener : List.of("slow", "hung")) {
                try (RawClient client = connect(node, listener)) {
                    assertThat(client.exchange(GET).status()).isEqualTo(204);
                }
            }
            backend.script(BackendScript.silent());
            for (int second = 0; second < 30 && events(node, "CLIENTS_UNSERVED") < 4; second++) {
                patient.addAll(List.of(connect(node, "hung").send(GET), connect(node, "queue"), connect(node, "full")));
                RawClient leaving = connect(node, "slow").send(GET);
                assertThat(leaving.silentFor(1000)).isTrue();
                leaving.reset();
            }
            assertThat(problems(node))
                    .satisfiesExactly(
                            text -> assertThat(text).contains("listener full:", "max-connections"),
                            text -> assertThat(text).contains("pool slow:", "too slow", "overload: on"),
                            text -> assertThat(text).contains("pool hung:", "pile up", "response-head"),
                            text -> assertThat(text)
                                    .contains("pool queue:", "queue-timeout")
                                    .doesNotContain("overload: on"));
            assertThat(node.json("/pools/slow").at("/recent/abandoned").asInt()).isPositive();
            for (RawClient client : patient) {
                client.reset();
            }
            Await.until(Duration.ofSeconds(40), () -> "their end", () -> events(node, "CLIENTS_SERVED") == 4);
            assertThat(problems(node)).isEmpty();
        }
    }
}
