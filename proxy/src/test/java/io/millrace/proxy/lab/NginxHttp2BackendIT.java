package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** nginx as a backend over HTTP/2, which ends its connections for reasons of its own while others are under way there. */
@Tag("lab")
@Timeout(180)
@ExtendWith(CleanState.class)
final class NginxHttp2BackendIT {
    private static final int CLIENTS = 16;
    private static final int REQUESTS = 150;
    private static final int SLOW_BYTES = 150_000;

    @AutoClose
    private Nginx nginx;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        nginx = new Nginx("a", folder);
        node = TestNode.start(1, Setup.http(List.of(), List.of("upstream-protocol: h2"), nginx.http2Address()));
    }

    /** It ends a connection for one of more than 8 KiB. */
    @Test
    void aLongFieldCostsNobodyElseTheAnswer() throws Exception {
        byte[] body = Noise.of(1, SLOW_BYTES);
        nginx.put("noise.bin", body);
        try (RawClient slow = node.connect()) {
            slow.send("GET /slow/noise.bin HTTP/1.1\r\nHost: a\r\n\r\n");
            assertThat(node.exchange("GET /noise.bin HTTP/1.1\r\nHost: a\r\n\r\n")
                            .body())
                    .isEqualTo(body);
            String large = "GET / HTTP/1.1\r\nHost: a\r\nCookie: " + "x".repeat(9000) + "\r\n\r\n";
            assertThat(node.exchange(large).status()).isEqualTo(431);
            assertThat(slow.response().body()).isEqualTo(body);
        }
    }

    /** It says so when the last request has come, with others on their way behind that. */
    @Test
    void requestsWithABodyOutliveTheEndOfAConnectionThatHasHadItsNumber() throws Exception {
        String post = "POST /posts HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nabcde";
        try (Background background = new Background()) {
            List<Integer> served = background.times(CLIENTS, () -> {
                int count = 0;
                try (RawClient client = node.connect()) {
                    for (int i = 0; i < REQUESTS; i++) {
                        count += client.exchange(post).status() == 204 ? 1 : 0;
                    }
                }
                return count;
            });
            assertThat(served).containsOnly(REQUESTS);
        }
    }
}
