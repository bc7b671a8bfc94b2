package io.millrace.healthcheck.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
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
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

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

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HTTP/1.0 200 OK\n\nhello",
                "HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 200\r\nContent-Length: 5\r\n\r\nhello",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nhe\r\n3\r\nllo\r\n0\r\nA: b\r\n\r\n"
            })
    void eachFramingIsRead(String response) throws Exception {
        Future<OutgoingResponse> call = send(LONG);
        accept(response).close();
        assertThat(call.get().text()).isEqualTo("hello");
    }

    @Test
    void headersEndAtTheLimit() throws IOException {
        String head = "HTTP/1.1 200 OK\r\n" + ("A: " + "a".repeat(8192) + "\r\n").repeat(48);
        assertFailsAndHangsUp(send(LONG), head.substring(0, 384 << 10), "the response is not valid HTTP");
    }

    @Test
    void truncatedHeadersAreAFailure() throws IOException {
        Future<?> post = caller.submit(http.request(url, LONG, 1).postJson("")::send);
        accept("HTTP/1.1 200 OK\r\nA: b\r\n").close();
        assertThatThrownBy(post::get).cause().hasMessage("the connection was refused or closed");
    }

    @Test
    void aRefusalOfALargeBodyIsRead() throws Exception {
        var post = caller.submit(http.request(url, LONG, 1).postJson(" ".repeat(16 << 20))::send);
        accept("HTTP/1.1 413 No\r\nContent-Length: 0\r\n\r\n").close();
        assertThat(post.get().status()).isEqualTo(413);
    }

    @Test
    void anUnreadBodyKeepsItsConnectionAndTheNextRequestHasNoAdditions() throws Exception {
        var first = caller.submit(http.request(url, LONG, 1)::open);
        try (Socket socket = accept("HTTP/1.1 200 OK\r\nSet-Cookie: a=b\r\nContent-Length: 1\r\n\r\na")) {
            first.get().close();
            URI odd = URI.create("http://user@" + url.getAuthority() + "//a/../%2f?b=+");
            var second = caller.submit(http.request(odd, LONG, 1).header("Proxy-Authorization", "a")::send);
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
            assertThat(in.lines().takeWhile(line -> !line.isEmpty()))
                    .containsExactlyInAnyOrder(
                            "GET //a/../%2f?b=+ HTTP/1.1",
                            "Host: " + url.getAuthority(), "User-Agent: millrace", "Connection: keep-alive");
            socket.getOutputStream().write("HTTP/1.1 503 No\r\nContent-Encoding: gzip\r\n\r\na".getBytes(ISO_8859_1));
            socket.shutdownOutput();
            assertThat(second.get().text()).isEqualTo("a");
        }
    }

    @Test
    void theLibraryLogsNoPathHeaderOrBodyAtAnyLevel() throws Exception {
        Logger library = (Logger) LoggerFactory.getLogger("org.apache.hc");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        library.addAppender(log);
        library.setAdditive(false);
        library.setLevel(Level.TRACE);
        try {
            var call = caller.submit(http.request(url, LONG, 6).header("Authorization", "secret")::send);
            accept("HTTP/1.1 401 secret\r\nWWW-Authenticate: secret\r\n\r\nsecret")
                    .close();
            assertThat(call.get().text()).isEqualTo("secret");
            assertThat(log.list.toString()).contains("GET").doesNotContain("secret");
        } finally {
            library.setLevel(null);
            library.setAdditive(true);
            library.detachAppender(log);
        }
    }

    @Test
    void aGetIsSentAgainAfterAHangUpButAPostIsNot() throws Exception {
        Future<OutgoingResponse> get = send(LONG);
        accept("").close();
        try (Socket kept = accept("HTTP/1.1 204 OK\r\n\r\n")) {
            assertThat(get.get().status()).isEqualTo(204);
            Future<?> post = caller.submit(http.request(url, LONG, 1).postJson("")::send);
            respond(kept, "");
            kept.shutdownOutput();
            assertThatThrownBy(post::get).cause().hasMessage("the connection was refused or closed");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "HTTP/1.1 500 Unasked\r\n\r\n"})
    void aPostDoesNotUseAConnectionThatWasClosedOrHasSpareBytes(String spare) throws Exception {
        Future<OutgoingResponse> get = send(LONG);
        try (Socket first = accept("HTTP/1.1 204 OK\r\n\r\n" + spare)) {
            get.get();
            if (spare.isEmpty()) {
                first.shutdownOutput();
            }
            var post = caller.submit(http.request(url, LONG, 1).postJson("")::send);
            accept("HTTP/1.1 204 OK\r\n\r\n").close();
            assertThat(post.get().status()).isEqualTo(204);
        }
    }

    @Test
    void anInterruptClosesTheConnection() throws Exception {
        Future<OutgoingResponse> call = send(LONG);
        try (Socket socket = accept("")) {
            caller.shutdownNow();
            assertThatThrownBy(call::get).hasCauseInstanceOf(InterruptedException.class);
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            8 | '' | 8
            99999999999999999999 | '' | 600
            -1 | '' | 0
            soon | '' | 0
            Sun, 01 Mar 2026 10:00:30 GMT | '' | 30
            Sunday, 01-Mar-26 10:00:30 GMT | '' | 30
            Sun Mar  1 10:00:30 2026 | '' | 30
            Sun, 01 Mar 2026 09:00:30 GMT | '' | 0
            Sun, 01 Mar 2026 09:00:30 GMT | Sun, 01 Mar 2026 09:00:10 GMT | 20
            """)
    void retryAfterIsSecondsOrADate(String value, String date, long seconds) {
        var headers =
                HttpHeaders.of(Map.of("Retry-After", List.of(value), "Date", List.of(date)), (name, text) -> true);
        assertThat(OutgoingResponse.retryAfterNanos(headers, Instant.parse("2026-03-01T10:00:00Z")))
                .isEqualTo(Duration.ofSeconds(seconds).toNanos());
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
                            !before.contains(thread) && thread.getName().matches("millrace-http.*"))
                    .toList();
            respond(socket, full);
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
            assertThat(started).map(Thread::getName).contains("millrace-http", "millrace-http-timer");
            for (Thread thread : started) {
                thread.join();
            }
        }
        assertThat(first.get().text()).hasSize(1024).isEqualTo(second.get().text());
    }
}
