package io.millrace.proxy.backend.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamHttp2Config;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.tls.ClientTls;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(CleanState.class)
class ConnectingIT {
    private static final Endpoint.Way WAY = new Endpoint.Way(
            new UpstreamConfig(null, UpstreamProtocol.AUTO, new UpstreamHttp2Config(100, 4, 65_536), SendProxy.OFF),
            null);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final Workers workers = new Workers(1, TestTransport.inForce(), 1, 0);

    @AfterEach
    void close() {
        workers.close();
    }

    @Test
    void aClosedPortIsToldToListenerAndEndpoint() throws Exception {
        InetSocketAddress address = closedPort();
        Endpoint endpoint = new Endpoint(new Endpoint.Identity("pool", "zone", address, WAY), 1);
        CompletableFuture<String> outcome = new CompletableFuture<>();
        Connecting.Listener listener = new Connecting.Listener() {
            @Override
            public void onConnected(Endpoint connected, TcpSocket socket) {
                socket.close();
                outcome.complete("connected");
            }

            @Override
            public void onConnectFailed(Endpoint failed, ConnectFailure failure) {
                outcome.complete(failure.phrase());
            }
        };
        Worker worker = workers.all().get(0);
        worker.execute(() -> new Connecting(worker, endpoint, listener)
                .start(64 * 1024, TIMEOUT_NANOS, new Prelude(null, null, ClientTls.NO_OFFER)));

        assertThat(outcome.get(10, TimeUnit.SECONDS)).isEqualTo("refused");
        assertThat(endpoint.connectFailures().sum()).isEqualTo(1);
    }

    private static InetSocketAddress closedPort() throws IOException {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), ReservedPort.next());
    }
}
