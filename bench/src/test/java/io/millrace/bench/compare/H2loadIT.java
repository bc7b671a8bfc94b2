package io.millrace.bench.compare;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.bench.compare.fixture.BrowserRequest;
import io.millrace.bench.compare.host.CannotCompare;
import io.netty.pkitesting.CertificateBuilder;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("benchmarks")
class H2loadIT {
    private static final byte[] RESPONSE = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok".getBytes(US_ASCII);

    private final H2load h2load = new H2load(Cores.allowed().getFirst());
    private final AtomicInteger repeats = new AtomicInteger();

    @Test
    @Timeout(180)
    void aRunWithAHandshakeAfterItsEndIsRepeated() throws Exception {
        Map<Integer, Load> loads = new HashMap<>();
        try (ServerSocket listener = tlsListener()) {
            Thread.startVirtualThread(() -> holdSecondHandshakeUntilFirstClientLeaves(listener));

            H2load.repeatAfterLateHandshake(
                    repeats::incrementAndGet, earlier -> loads.put(earlier, run(2, listener.getLocalPort())));
        }

        assertThat(repeats).hasValue(1);
        assertThat(loads).containsOnlyKeys(1);
        assertThat(loads.values()).allMatch(load -> load.completed() > 0);
    }

    @Test
    void theRepeatsEndWithTheCause() {
        assertThatThrownBy(() -> H2load.repeatAfterLateHandshake(repeats::incrementAndGet, _ -> {
                    throw new H2load.LateHandshake("the output");
                }))
                .hasMessageContainingAll("handshake", "the output");
        assertThat(repeats).hasValue(2);
    }

    @Test
    void otherFailuresAreNotRepeated() {
        assertThatThrownBy(() -> H2load.repeatAfterLateHandshake(repeats::incrementAndGet, _ -> run(0, 0)))
                .isExactlyInstanceOf(CannotCompare.class);
        assertThat(repeats).hasValue(0);
    }

    private Load run(int clients, int port) {
        return h2load.run(new Traffic("http1", true, clients, 1), BrowserRequest.repeated(), port, 3);
    }

    private static ServerSocket tlsListener() throws Exception {
        var certificate = new CertificateBuilder()
                .subject("CN=localhost")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(certificate.toKeyManagerFactory().getKeyManagers(), null, null);
        return tls.getServerSocketFactory().createServerSocket(0, 10, InetAddress.getLoopbackAddress());
    }

    private static void holdSecondHandshakeUntilFirstClientLeaves(ServerSocket listener) {
        try {
            serve(listener.accept());
            while (true) {
                Socket socket = listener.accept();
                Thread.startVirtualThread(() -> serve(socket));
            }
        } catch (IOException ignored) {
            // The test has closed the listener.
        }
    }

    private static void serve(Socket socket) {
        try (socket) {
            var requests = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                if (line.isEmpty()) {
                    socket.getOutputStream().write(RESPONSE);
                }
            }
        } catch (IOException ignored) {
            // h2load has ended.
        }
    }
}
