package io.millrace.healthcheck.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client against a socket that the test serves by hand. */
@Timeout(60)
final class OutgoingHttpIT {
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final String ENDLESS = "HTTP/1.1 200 OK\r\nContent-Length: 999999999\r\n\r\n";

    private final OutgoingHttp http = new OutgoingHttp();
    private final ExecutorService caller = Executors.newSingleThreadExecutor();
    private final ProxySelector originalProxy = ProxySelector.getDefault();
    private ServerSocket server;
    private URI url;

    @BeforeEach
    void listen() throws IOException {
        server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        server.setSoTimeout(20_000);
        url = URI.create("http://127.0.0.1:" + server.getLocalPort() + "/secret");
    }

    @AfterEach
    void stop() throws IOException {
        ProxySelector.setDefault(originalProxy);
        caller.shutdownNow();
        server.close();
    }

    private Future<OutgoingResponse> send(Duration timeout) {
        return caller.submit(http.request(url, timeout, 1024)::send);
    }

    private Socket accept(String response) throws IOException {
        Socket socket = server.accept();
        socket.setSoTimeout(20_000);
        respond(socket, response);
        return socket;
    }

    private static void respond(Socket socket, String response) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
        assertThat(in.lines().anyMatch(String::isEmpty)).isTrue();
        socket.getOutputStream().write(response.getBytes(ISO_8859_1));
    }

    private void assertFailsAndHangsUp(Future<?> call, String response, String message) throws IOException {
        try (Socket socket = accept(response)) {
            assertThatThrownBy(call::get).cause().hasMessage(message);
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1 200", ENDLESS + "a"})
    void aSlowResponseEndsAtTheDeadline(String start) throws IOException {
        assertFailsAndHangsUp(send(Duration.ofSeconds(1)), start, "timed out");
    }

    @Test
    void aLargeResponseEndsAtTheLimit() throws IOException {
        assertFailsAndHangsUp(send(LONG), ENDLESS + "a".repeat(1025), "the response is larger than 1 KiB");
    }

    @Test
    void aFailureDoesNotQuoteTheServer() throws IOException {
        assertFailsAndHangsUp(send(LONG), "GET /secret HTTP/1.1\r\n\r\n", "the response is not valid HTTP");
    }

    @Test
    void aTruncatedBodyIsAFailure() throws Exception {
        Future<OutgoingResponse> call = caller.submit(http.request(url, LONG, 1024)::open);
        try (Socket socket = accept(ENDLESS + "a");
                OutgoingResponse response = call.get()) {
            assertThat(response.read()).isEqualTo('a');
            socket.shutdownOutput();
            assertThatThrownBy(response::text).hasMessage("the connection broke during the response");
        }
    }

    /** Another request keeps the server's client open, as a caller that retries would. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "HTTP/1.1 407 No\r\nContent-Length: 0\r\n\r\n",
                "HTTP/1.1 403 No\r\nContent-Length: 0\r\n\r\n"
            })
    void aFailedTunnelIsClosed(String response) throws Exception {
        String proxy = url.getAuthority();
        ProxySelector.setDefault(
                new EnvironmentProxy(Map.of("http_proxy", proxy, "https_proxy", proxy), originalProxy));
        Future<OutgoingResponse> other = caller.submit(http.request(URI.create("http://a.test"), LONG, 1)::open);
        try (Socket held = accept(ENDLESS);
                OutgoingResponse stream = other.get()) {
            url = URI.create("https://a.test");
            Future<?> call = send(Duration.ofSeconds(1));
            try (Socket tunnel = accept(response)) {
                assertThatThrownBy(call::get).hasMessageContaining("through the proxy " + proxy);
                assertThat(tunnel.getInputStream().read()).isEqualTo(-1);
            }
            held.getOutputStream().write('a');
            assertThat(stream.read()).isEqualTo('a');
        }
    }

    @Test
    void aDirectRequestIgnoresAProxyForLoopbackAndARedirect() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, server.getInetAddress())) {
            ProxySelector.setDefault(ProxySelector.of((InetSocketAddress) silent.getLocalSocketAddress()));
            Future<OutgoingResponse> call =
                    caller.submit(http.request(url, LONG, 1).withoutProxy()::send);
            accept("HTTP/1.1 302 Found\r\nLocation: /b\r\nContent-Length: 0\r\n\r\n")
                    .close();
            assertThat(call.get().status()).isEqualTo(302);
        }
    }

    @Test
    void aRequestThatCannotStartDoesNotKeepTheClientOpen() throws Exception {
        ProxySelector.setDefault(new ProxySelector() {
            @Override
            public List<Proxy> select(URI target) {
                if (!target.equals(url)) {
                    throw new IllegalStateException("cannot start");
                }
                return List.of(Proxy.NO_PROXY);
            }

            @Override
            public void connectFailed(URI target, SocketAddress address, IOException failure) {}
        });
        Future<OutgoingResponse> call = send(LONG);
        try (Socket socket = accept("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")) {
            assertThatThrownBy(http.request(url.resolve("/other"), Duration.ofMillis(100), 1)::send)
                    .hasMessage("cannot start");
            assertThat(call.get().status()).isEqualTo(200);
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void requestsShareAConnectionThatEndsWithAllThreadsWhenUnused() throws Exception {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        String full = "HTTP/1.1 200 OK\r\nContent-Length: 1024\r\n\r\n" + "a".repeat(1024);
        Future<OutgoingResponse> first = send(LONG);
        Future<OutgoingResponse> second = send(LONG);
        try (Socket socket = accept(full)) {
            List<Thread> started = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread ->
                            !before.contains(thread) && thread.getName().matches("HttpClient.*|millrace-http.*"))
                    .toList();
            respond(socket, full);
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
            assertThat(started).hasSizeGreaterThanOrEqualTo(3);
            for (Thread thread : started) {
                thread.join();
            }
        }
        assertThat(first.get().text()).hasSize(1024).isEqualTo(second.get().text());
    }
}
