package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.testing.NotifySocket;
import io.millrace.proxy.testing.ReservedPort;
import io.netty.channel.uring.IoUring;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code millrace run} sends to {@code NOTIFY_SOCKET}. */
@Tag("process")
final class SystemdNotifyIT {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"epoll, ''", "nio, @", "io_uring, @"})
    void reportsReadyOnceListeningAndStoppingOnSigterm(String transport, String prefix) throws Exception {
        assumeTrue(!transport.equals("io_uring") || IoUring.isAvailable(), "io_uring is not available");
        String address = prefix + directory.resolve("notify");
        int port = ReservedPort.next();
        try (NotifySocket systemd = new NotifySocket(address);
                MillraceProcess millrace = start(address, transport, port)) {
            assertThat(systemd.await(millrace::lines)).isEqualTo("READY=1");
            new Socket(InetAddress.getLoopbackAddress(), port).close();

            millrace.signal("TERM");
            assertThat(systemd.await(millrace::lines)).isEqualTo("STOPPING=1\nEXTEND_TIMEOUT_USEC=615000000");
            assertThat(millrace.awaitExit()).isZero();
        }
    }

    @Test
    void warnsAndKeepsRunningWhenTheSocketIsMissing() throws Exception {
        try (MillraceProcess millrace = start(directory.resolve("missing").toString(), "auto", 0)) {
            millrace.awaitLine(line -> line.contains("WARN") && line.contains("cannot notify systemd"));
            millrace.signal("TERM");
            assertThat(millrace.awaitExit()).isZero();
        }
    }

    private MillraceProcess start(String address, String transport, int port) throws IOException {
        Path file = Files.writeString(directory.resolve("millrace.yaml"), """
                node: { transport: %s, shutdown-grace: 10m }
                listeners: [ { name: web, bind: "127.0.0.1:%d", protocol: http, pool: app } ]
                pools: [ { name: app, endpoints: [ "127.0.0.1:1" ] } ]
                """.formatted(transport, port));
        return new MillraceProcess(List.of("env", "NOTIFY_SOCKET=" + address), List.of(), "run", file.toString());
    }
}
