package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestTransport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** The kernel has one ephemeral port to give, which is that of a stopped backend on the same machine. */
@Tag("lab")
@Timeout(60)
@ExtendWith(OwnNetwork.class)
class SelfConnectIT {
    private static final InetSocketAddress BACKEND = new InetSocketAddress(InetAddress.getLoopbackAddress(), 40_000);

    private interface Attempt {
        void begin(Worker worker, Outcome outcome) throws IOException;
    }

    @Test
    void aTcpConnectFails() throws Exception {
        assertThat(outcomeOf((worker, outcome) -> Sockets.connect(worker, BACKEND, 64 * 1024, outcome)))
                .isEqualTo("connected to itself");
    }

    @Test
    void aUdpFlowIsRefused() throws Exception {
        assertThat(outcomeOf((worker, outcome) ->
                        Sockets.connectUdp(worker, BACKEND, outcome).send(question())))
                .isEqualTo(Unreachable.REFUSED);
    }

    private static ByteBuf question() {
        return Unpooled.directBuffer().writeByte('?');
    }

    private static String outcomeOf(Attempt attempt) throws Exception {
        Files.writeString(
                Path.of("/proc/sys/net/ipv4/ip_local_port_range"), BACKEND.getPort() + " " + BACKEND.getPort());
        Outcome outcome = new Outcome(new CompletableFuture<>());
        try (Workers workers = new Workers(1, TestTransport.inForce(), 1, 0)) {
            Worker worker = workers.all().getFirst();
            worker.loop().execute(() -> {
                try {
                    attempt.begin(worker, outcome);
                } catch (IOException e) {
                    outcome.onUnreachable(String.valueOf(Sockets.unreachablePhraseOrNull(e)));
                }
            });
            return outcome.first().get(30, TimeUnit.SECONDS);
        }
    }

    private record Outcome(CompletableFuture<String> first) implements ConnectListener, UdpLinkHandler {
        @Override
        public void onConnected(TcpSocket socket) {
            first.complete("connected");
        }

        @Override
        public void onConnectFailed(Throwable cause) {
            first.complete(cause.getMessage());
        }

        @Override
        public void onDatagram(ByteBuf payload) {
            first.complete(payload.toString(StandardCharsets.US_ASCII));
        }

        @Override
        public void onUnreachable(String phrase) {
            first.complete(phrase);
        }

        @Override
        public void onFailed(Throwable fault) {
            first.completeExceptionally(fault);
        }
    }
}
