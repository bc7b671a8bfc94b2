package io.millrace.proxy.feature.policy.ratelimit;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.TestNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The bound on requests that wait because of {@code delay-after}. */
@Tag("traffic")
@ExtendWith(CleanState.class)
final class DelayedRequestsIT {

    @Test
    @ExpectedLog("memory budget of 1 MiB reached")
    void theMemoryBudgetShedsThemAndOthersAreServed() throws Exception {
        try (TestNode node = TestNode.startWithBudget("1MiB", """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    routes:
                      - match: { path: /late }
                        rate-limit: { rate: 1/h, burst: 1000, delay-after: 1 }
                        respond: { status: 200 }
                      - { respond: { status: 200 } }
                """);
                Http2Client client = Http2Client.connect(node.web())) {
            assertThat(client.get(1, "/late").answer(1).status()).isEqualTo("200");
            for (int stream = 3; stream < 200; stream += 2) {
                client.headers(stream, true, Http2Client.request("GET", "/late", "x-large", "x".repeat(12_000)));
            }
            Await.until(
                    "delayed requests are shed",
                    () -> node.meter("millrace.memory.shed", "kind", "request") > 0
                            && node.meter("millrace.memory.budget.used.bytes") < 1 << 20);
            assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status())
                    .isEqualTo(200);
        }
    }
}
