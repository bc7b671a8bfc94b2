package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.LoopTurns;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.WireRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Failures on one path move no traffic to the backup zone; failures on several paths do. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_EJECTED", "ZONE_MARKED", "FAILOVER", "answer not passed on"})
@Tag("lab")
class BrokenPageIT {
    private static final BackendScript SITE = connection -> {
        for (WireRequest request = connection.requestOrNull(); request != null; request = connection.requestOrNull()) {
            switch (request.target().split("[?;]", -1)[0]) {
                case "/malformed" -> connection.send("HTTP/1.1 200 OK\r\nno colon\r\n\r\n");
                case "/503", "/also503" -> connection.send("HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n");
                case "/reset" -> connection.reset();
                case "/poll" -> connection.ending();
                default -> connection.send(Answers.ok("primary"));
            }
        }
    };

    private final List<RecordingBackend> backends = new ArrayList<>();

    @AfterEach
    void stop() throws IOException {
        for (RecordingBackend each : backends) {
            each.close();
        }
    }

    private Watched start(int primaries, String... poolLines) throws Exception {
        for (int i = 0; i < primaries; i++) {
            backends.add(RecordingBackend.start(SITE));
        }
        String[] primary = backends.stream().map(RecordingBackend::address).toArray(String[]::new);
        RecordingBackend backup = RecordingBackend.start(BackendScript.ok("backup"));
        backends.add(backup);
        return Watched.startAlone(Setup.listener("web", "http", List.of())
                + Setup.pool(
                        List.of(poolLines),
                        Setup.zone("a", "primary", primary),
                        Setup.zone("b", "backup", backup.address())));
    }

    private static String post(String target) {
        return "POST " + target + " HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";
    }

    private static void assertNoFailover(Watched watched) throws IOException {
        assertThat(watched.shares()).containsExactly(100, 0);
        assertThat(watched.answers(20)).isEqualTo(Map.of("primary", 20));
        assertThat(watched.of(Kind.FAILOVER)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"/malformed?n=, 1", "/malformed?n=, 2", "/503;id=, 1", "/503?n=, 3", "/reset?n=, 1", "/reset?n=, 2"})
    void aBrokenPageEjectsNobody(String target, int primaries) throws Exception {
        try (Watched watched = start(primaries)) {
            for (int i = 0; i < 8 * primaries; i++) {
                assertThat(watched.node().exchange(post(target + i)).status()).isBetween(502, 503);
            }
            assertNoFailover(watched);
            assertThat(watched.transitions()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void longPollsThatTimeOutCauseNoFailover(int primaries) throws Exception {
        try (Watched watched = start(primaries, "timeouts: { response-head: 500ms }")) {
            List<RawClient> clients = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                clients.add(watched.node().connect().send(post("/poll?client=" + i)));
            }
            for (RawClient client : clients) {
                try (client) {
                    assertThat(client.response().status()).isEqualTo(504);
                }
            }
            assertNoFailover(watched);
        }
    }

    @Test
    void aBackendThatGivesUpOnStalledUploadsIsNotEjected() throws Exception {
        try (Watched watched = start(1)) {
            RecordingBackend backend = backends.get(0);
            backend.script(BackendScript.silent());
            List<RawClient> clients = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                clients.add(watched.node().connect().send(post("/upload/" + i).replace("Length: 0", "Length: 9")));
                BackendConnection upload = backend.connection(i);
                Await.until("the request head", () -> upload.received().endsWith("\r\n\r\n"));
            }

            LoopTurns.awaitRunning(Duration.ofSeconds(1));
            for (BackendConnection upload : backend.connections()) {
                upload.close();
            }

            for (RawClient client : clients) {
                try (client) {
                    assertThat(client.response().status()).isEqualTo(502);
                }
            }
            assertThat(watched.member(0).plan().traffic().gatewayFailures()).isZero();
        }
    }

    @Test
    void anEjectionForOnePathLeavesTheTrafficInItsTier() throws Exception {
        try (Watched watched = start(2, "balance: first-available")) {
            failUntil(watched, 0, "/503");
            for (int i = 0; i < 10; i++) {
                assertThat(watched.node().exchange(post("/503")).status()).isEqualTo(503);
            }
            assertNoFailover(watched);

            backends.get(1).close();
            watched.requestsUntil(
                    "the ejected endpoint is back", now -> now.member(0).ejection() == Ejection.NONE);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1, health-check: { type: http }",
        "2, health-check: { type: http }",
        "1, ejection: {}",
        "2, ejection: {}"
    })
    void failuresOnSeveralPathsFailOver(int primaries, String poolLine) throws Exception {
        try (Watched watched = start(primaries, poolLine)) {
            watched.awaitAvailability(primaries, Availability.AVAILABLE);
            failUntil(watched, primaries - 1, "/503", "/also503");
            failUntil(watched, 0, "/503", "/also503");
            watched.awaitShares(0, 100);
            assertThat(watched.answers(5)).containsOnlyKeys("backup");
        }
    }

    /** Requests the targets until {@code member} is ejected. */
    private static void failUntil(Watched watched, int member, String... targets) {
        Await.until("member " + member + " is ejected", () -> {
            try {
                for (String target : targets) {
                    watched.node().exchange(post(target));
                }
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            return watched.member(member).ejection() != Ejection.NONE;
        });
        watched.awaitAvailability(member, Availability.UNAVAILABLE);
    }
}
