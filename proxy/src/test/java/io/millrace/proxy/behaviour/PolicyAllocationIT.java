package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import io.netty.util.ResourceLeakDetector;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Header edits, a prefix rewrite and a rate limit allocate nothing for each request. */
@ExtendWith(CleanState.class)
class PolicyAllocationIT {

    private static final int REQUESTS = 300;
    private static final String RESPONSE = Answers.ok("ok", "Set-Cookie: a=1; Secure\r\n");

    /** The smallest object. */
    private static final long OBJECT_BYTES = 16;

    @Test
    void policiesAddNoAllocation() throws Exception {
        assumeTrue(TestTransport.inForce() == Transport.EPOLL, "only epoll is free of allocation");
        ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        try {
            long plain = bytesPerRequest(List.of());
            long withPolicies = bytesPerRequest(List.of(
                    "request-headers: { set: { X-Real-IP: '%{client}', X-Was: '%{path}' }, remove: [ 'X-Debug-*' ] }",
                    "response-headers: { set: { X-Frame-Options: DENY }, default: { X-Id: '%{request_id}' } }",
                    "rewrite: { prefix: /v2, host: inner }",
                    "response-cookies: { secure: true, same-site: lax }",
                    "rate-limit: { by: source, rate: 1000000/s }",
                    "concurrency-limit: { max: 1 }",
                    "max-body: 1MiB"));

            assertThat(withPolicies).isLessThan(plain + OBJECT_BYTES);
        } finally {
            ResourceLeakDetector.setLevel(level);
        }
    }

    /** The best of several rounds, since the first ones load classes. */
    private static long bytesPerRequest(List<String> policies) throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> RESPONSE));
                TestNode node = TestNode.start(1, Setup.http(policies, List.of(), backend.address()));
                RawClient client = node.connect()) {
            long least = Long.MAX_VALUE;
            for (int round = 0; round < 3; round++) {
                long before = node.allocatedByWorkers();
                for (int i = 0; i < REQUESTS; i++) {
                    assertThat(client.exchange("GET /a?b HTTP/1.1\r\nHost: a\r\nX-Debug-A: 1\r\n\r\n")
                                    .status())
                            .isEqualTo(200);
                }
                least = Math.min(least, (node.allocatedByWorkers() - before) / REQUESTS);
            }
            return least;
        }
    }
}
