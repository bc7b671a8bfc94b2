package io.millrace.proxy.backend.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A request goes through a large pool whose endpoints have no route without exhausting the stack. */
@ExtendWith(CleanState.class)
class ImmediateConnectFailureIT {
    private static final int ENDPOINTS = 2000;

    @Test
    @ExpectedLog({"pool=app", "more transitions in the last second"})
    void everyEndpointIsTriedAndTheClientGets503() throws Exception {
        // The kernel fails a TCP connect to the loopback broadcast address within the system call.
        String[] endpoints = IntStream.rangeClosed(1, ENDPOINTS)
                .mapToObj(port -> "127.255.255.255:" + port)
                .toArray(String[]::new);
        try (TestNode node = TestNode.start(1, Setup.http(List.of(), List.of("connect-retry: off"), endpoints));
                RawClient client = node.connect()) {
            assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status())
                    .isEqualTo(503);
            assertThat(node.meter("millrace.pool.connect.failovers", "pool", "app"))
                    .isEqualTo(ENDPOINTS);
        }
    }
}
