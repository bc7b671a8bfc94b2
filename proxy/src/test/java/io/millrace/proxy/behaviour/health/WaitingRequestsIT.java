package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A request that waits on an endpoint which goes DOWN. */
@ExtendWith(CleanState.class)
@ExpectedLog("^[A-Z_]+ seq=")
@Tag("overload")
class WaitingRequestsIT {

    @Test
    void itStaysUntilThereIsABetterPlace() throws Exception {
        try (RecordingBackend paused = RecordingBackend.start(BackendScript.silent());
                RecordingBackend check = RecordingBackend.start(BackendScript.ok("up"));
                CheckedServer other = new CheckedServer("other")) {
            other.failChecks();
            String config = """
                    listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
                    pools:
                      - name: app
                        health-check: { type: http, %s }
                        endpoints: [ { address: '%s', check-port: %d }, %s ]
                    """.formatted(
                    Watched.AT_ONCE.replace("10s", "1s"), paused.address(), check.port(), other.endpoint("http"));
            try (Watched watched = Watched.start(config);
                    RawClient client = watched.node().connect()) {
                watched.awaitHealth(Health.UP, Health.DOWN);
                client.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
                Await.until("the request arrives", () -> paused.receivedBytes() > 0);
                check.script(BackendScript.silent());
                watched.awaitHealth(Health.DOWN, Health.DOWN);
                assertThat(client.silentFor(200)).isTrue();
                other.passChecks();
                assertThat(client.response().text()).isEqualTo("other");
                assertThat(paused.connections()).hasSize(1);
            }
        }
    }
}
