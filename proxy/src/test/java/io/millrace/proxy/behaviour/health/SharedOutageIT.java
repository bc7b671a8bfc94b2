package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All endpoints of both zones fail and recover together, as when their database does. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "ENDPOINT_EJECTED", "ZONE_MARKED", "FAILOVER", "PANIC_ENTERED"})
class SharedOutageIT {
    private final List<RecordingBackend> backends = new ArrayList<>();
    private final Map<Integer, String> cookies = new HashMap<>();
    private volatile int status = 200;

    @AfterEach
    void closeBackends() throws IOException {
        for (RecordingBackend backend : backends) {
            backend.close();
        }
    }

    private String backend(String name) throws IOException {
        RecordingBackend backend = RecordingBackend.start(
                BackendScript.http(request -> "HTTP/1.1 " + status + " X\r\nContent-Length: 2\r\n\r\n" + name));
        backends.add(backend);
        return backend.address();
    }

    /** The backend that responds to each of eight users. */
    private List<String> visit(Watched watched) {
        List<String> names = new ArrayList<>();
        for (int user = 0; user < 8; user++) {
            try {
                WireResponse response = watched.node()
                        .exchange("GET /%d HTTP/1.1\r\nHost: a\r\nUser: %d\r\nCookie: %s\r\n\r\n"
                                .formatted(user, user, cookies.getOrDefault(user, "a=b")));
                for (String cookie : response.fields().all("set-cookie")) {
                    cookies.put(user, cookie.split(";", 2)[0]);
                }
                names.add(response.text());
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
        return names;
    }

    @ParameterizedTest
    @CsvSource({"cookie: LB, http", "table: { on: { header: User } }, http", "cookie: LB, tcp"})
    void nobodyMoves(String affinity, String check) throws Exception {
        List<String> keys = List.of(
                "balance: round-robin",
                "affinity: { " + affinity + " }",
                "health-check: { type: " + check
                        + ", interval: 200ms, timeout: 10s, fast-interval: 50ms, longest-interval: 400ms }");
        String pool = Setup.pool(
                keys,
                Setup.zone("a", "primary", backend("a0"), backend("a1")),
                Setup.zone("b", "backup", backend("b0"), backend("b1")));
        try (Watched watched = Watched.startAlone(Setup.listener("web", "http", List.of()) + pool)) {
            watched.awaitHealth(Health.UP, Health.UP, Health.UP, Health.UP);
            List<String> own = visit(watched);
            assertThat(own).containsOnly("a0", "a1");

            status = 503;
            if (check.equals("tcp")) {
                // Enough failures for both primary endpoints, and too few for the backup: a zone is ejected only while
                // another looks well.
                visit(watched);
                visit(watched);
                watched.awaitShares(0, 100);
            }
            Await.until(
                    "the backup has failed too",
                    () -> visit(watched).contains("b0")
                            || !watched.of(Kind.PANIC_ENTERED).isEmpty());
            if (check.equals("http")) {
                watched.awaitHealth(Health.DOWN, Health.DOWN, Health.DOWN, Health.DOWN);
            }
            Await.until(
                    "all are back at their own endpoints", () -> visit(watched).equals(own));
            int failovers = watched.of(Kind.FAILOVER).size();

            status = 200;
            Await.until("all endpoints are available", () -> {
                assertThat(visit(watched)).isEqualTo(own);
                return watched.pool().members().stream()
                        .allMatch(member -> member.availability() == Availability.AVAILABLE);
            });

            assertThat(visit(watched)).isEqualTo(own);
            assertThat(watched.answers(20)).containsOnlyKeys("a0", "a1");
            assertThat(watched.of(Kind.FAILOVER)).hasSize(failovers);
        }
    }
}
