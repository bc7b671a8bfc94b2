package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code millrace proxy} as a process. */
@Timeout(120)
@Tag("lab")
final class ProxyCommandIT {
    private static final String REQUEST =
            "GET /hunter2?key=hunter2 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer hunter2\r\n\r\n";

    @Test
    void servesAroundADeadBackendThroughSighupUntilSigterm() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.ok("hello"));
                MillraceProcess millrace = new MillraceProcess(
                        "proxy",
                        "--from=localhost:0",
                        "--to=" + backend.address(),
                        "--to=127.0.0.1:1",
                        "--log-level=debug")) {
            String listening = millrace.awaitLine(line -> line.contains("listener proxy (http) on "));
            int port = Integer.parseInt(listening.replaceAll(".*127\\.0\\.0\\.1:(\\d+).*", "$1"));
            millrace.awaitLine(line -> line.contains("DEBUG Checker health check of 127.0.0.1:1"));
            millrace.signal("HUP");
            millrace.awaitLine(line -> line.contains("no configuration file to reload"));
            try (RawClient client = RawClient.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
                assertThat(client.exchange(REQUEST).text()).isEqualTo("hello");
            }
            millrace.awaitLine(line -> line.contains("endpoint=" + backend.address() + " status=200"));
            millrace.signal("TERM");
            assertThat(millrace.awaitExit()).isZero();
            assertThat(millrace.lines())
                    .noneMatch(line -> line.contains("hunter2") || line.contains("io.netty"))
                    .anyMatch(line -> line.contains("stopped: "));
        }
    }
}
