package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Health;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.FullBacklog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The kernel of a frozen server still accepts connections, also after its endpoint was marked DOWN. */
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_DOWN", "FAILOVER", "ZONE_MARKED"})
class LateConnectIT {
    private static final String SITE = """
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: web } ]
            pools:
              - name: web
                timeouts: { connect: 1m, connect-budget: 1m }
                health-check: { type: tcp, interval: 100ms, timeout: 5s, rise: 1, fall: 1 }
                zones:
                  - { name: a, endpoints: [ { address: "%s", check-port: %d } ] }
                  - { name: b, role: backup, endpoints: [ "%s" ] }
            """;

    @Test
    void aRequestWhoseConnectEndsAfterTheEndpointIsDownGoesElsewhere() throws Exception {
        try (FullBacklog frozen = new FullBacklog();
                RecordingBackend check = RecordingBackend.start(BackendScript.ok("check"));
                RecordingBackend backup = RecordingBackend.start(BackendScript.ok("backup"));
                TestNode node = TestNode.start(1, SITE.formatted(frozen.address(), check.port(), backup.address()));
                RawClient client = node.connect()) {
            Watched watched = new Watched(node);
            watched.awaitMember(0, member -> member.health() == Health.UP);
            watched.awaitMember(1, member -> member.health() == Health.UP);
            client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nhi");
            Await.until("the connect has begun", () -> node.meter("millrace.endpoint.connects", "zone", "a") == 1);

            check.refuse();
            Endpoint primary = node.node().inForce().pools().get(0).endpoints().get(0);
            Await.until("the workers see the endpoint as DOWN", primary.outage()::down);
            frozen.makeRoom();

            assertThat(client.response().text()).isEqualTo("backup");
        }
    }
}
