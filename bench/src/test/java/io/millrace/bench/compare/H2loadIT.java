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
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("benchmarks")
class H2loadIT {
    private static final byte[] RESPONSE = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok".getBytes(US_ASCII);

    private final H2load h2load = new H2load(Cores.allowed().getFirst());
    private final List<String> progress = new ArrayList<>();

    @Test
    @Timeout(180)
    void aRunWithAHandshakeAfterItsEndIsRepeated() throws Exception {
        List<Load> loads = new ArrayList<>();
        try (ServerSocket listener = tlsListener()) {
            Thread.startVirtualThread(() -> holdSecondHandshakeUntilFirstClientLeaves(listener));
            Traffic traffic = new Traffic("http1", true, 2, 1);

            H2load.repeatAfterLateHandshake(
                    progress::add,
                    () -> loads.add(h2load.run(traffic, BrowserRequest.repeated(), listener.getLocalPort(), 3)));
        }

        assertThat(progress).singleElement().asString().contains("repeating", "longer than the run of 3 s");
        assertThat(loads).singleElement().matches(load -> load.completed() > 0);
    }

    @Test
    void theRepeatsEndWithTheCause() {
        assertThatThrownBy(() -> H2load.repeatAfterLateHandshake(progress::add, () -> {
                    throw new H2load.LateHandshake(443, 1);
                }))
                .hasMessageContaining("raise --seconds");
        assertThat(progress).hasSize(2);
    }

    @Test
    void otherFailuresAreNotRepeated() {
        Traffic noClients = new Traffic("http1", true, 0, 1);

        assertThatThrownBy(() -> H2load.repeatAfterLateHandshake(
                        progress::add, () -> h2load.run(noClients, BrowserRequest.repeated(), 0, 1)))
                .isExactlyInstanceOf(CannotCompare.class);
        assertThat(progress).isEmpty();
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
