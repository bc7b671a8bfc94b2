package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Which connections the old process of an upgrade keeps after the grace period. */
@ExtendWith(CleanState.class)
final class IdleSweepIT {
    /** Half of it is more than the kernel's socket buffers take. */
    private static final int BODY_BYTES = 16 << 20;

    private final IdleSweep sweep = new IdleSweep(DrainLimits.of(null, Duration.ofSeconds(30)));

    private int closedAt(TestNode node, long seconds) {
        AtomicInteger closed = new AtomicInteger();
        node.node()
                .context()
                .workers()
                .onEach(worker -> closed.set(sweep.run(worker, TimeUnit.SECONDS.toNanos(seconds))));
        return closed.get();
    }

    @Test
    void aBufferedUploadStaysWhileItsBackendReads() throws Exception {
        try (ServerSocket server = new ServerSocket()) {
            server.setReceiveBufferSize(64 * 1024);
            server.setSoTimeout(30_000);
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (TestNode node = TestNode.start(1, """
                    listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: app, buffering: on } ]
                    pools: [ { name: app, health-check: off, endpoints: [ "127.0.0.1:%d" ] } ]
                    """.formatted(server.getLocalPort()));
                    RawClient client = node.connect()) {
                client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + BODY_BYTES + "\r\n\r\n")
                        .send(new byte[BODY_BYTES]);
                try (Socket backend = server.accept()) {
                    backend.setSoTimeout(30_000);
                    assertThat(closedAt(node, 0)).isZero();
                    backend.getInputStream().skipNBytes(BODY_BYTES / 2);
                    assertThat(closedAt(node, 31)).isZero();
                    AtomicLong seconds = new AtomicLong(31);
                    Await.until("the stalled upload is closed", () -> closedAt(node, seconds.addAndGet(100)) == 1);
                }
            }
        }
    }
}
