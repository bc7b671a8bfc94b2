package io.millrace.proxy.net.socket;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.healthcheck.probe.Attempt;
import io.millrace.healthcheck.probe.NetworkProber;
import io.millrace.healthcheck.probe.Probe;
import io.millrace.healthcheck.probe.Probe.Field;
import io.millrace.healthcheck.probe.Probe.StatusRange;
import io.millrace.healthcheck.probe.Target;
import io.millrace.healthcheck.probe.Target.ProxyHeader;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.proxy.net.loop.SideLoop;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OpenDescriptors;
import io.netty.channel.IoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks without a channel send what those with one send, and come to the same results. */
class EpollProbeSocketsIT {
    private static final int PATIENCE_MILLIS = 30_000;
    private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\nX-Service: shop\r\n\r\nwell";
    private static final String CHUNKED = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    private static final Probe TCP = new Probe.Tcp();
    private static final Probe GET = http("GET", "/", List.of(), null);

    private SideLoop loop;
    private Wire withoutChannels;
    private NetworkProber plain;
    private NetworkProber channels;
    private ServerSocket server;

    @BeforeEach
    void start() throws IOException {
        assumeTrue(Epoll.isAvailable(), "needs epoll");
        loop = new SideLoop("probes", Transport.EPOLL);
        channels = new NetworkProber(
                new Wire(loop.loop(), Transport.EPOLL::newProbeChannel, Transport.EPOLL::newDatagramChannel));
        withoutChannels = new Wire(
                loop.loop(),
                () -> {
                    throw new AssertionError("a plain check asked for a channel");
                },
                Transport.EPOLL::newDatagramChannel);
        plain = new NetworkProber(withoutChannels, new EpollProbeSockets((IoEventLoop) loop.loop()));
        server = listen(InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void stop() throws IOException {
        if (loop != null) {
            plain.stop();
            channels.stop();
            loop.close();
            server.close();
        }
    }

    static Stream<String> responses() {
        return Stream.of(
                OK,
                OK.replace("\r", ""),
                OK.replace("200", "503"),
                OK.replace("200", "404"),
                OK.replace("shop", "bank"),
                OK.replace("well", "sick"),
                OK.replace("Length: 4", "Length: 9").replace("well", "we"),
                "HTTP/1.0 200 OK\r\n\r\nwell",
                "HTTP/1.0 200 OK\r\n\r\nsick",
                "HTTP/1.0 200 OK\r\n\r\n" + "x".repeat(60_000) + "well",
                "HTTP/1.1 204 No Content\r\n\r\n",
                "HTTP/1.1 103 Early Hints\r\n\r\n".repeat(16) + OK,
                "HTTP/1.1 103 Early Hints\r\n\r\n".repeat(17) + OK,
                "HTTP/1.1 101 Switching\r\nUpgrade: x\r\nConnection: upgrade\r\n\r\nxx",
                CHUNKED + "2\r\nwe\r\n2;x=y\r\nll\r\n0\r\n\r\n",
                CHUNKED + "3\r\nwel\r\n",
                CHUNKED + "zz\r\nwell",
                CHUNKED + "1;aaaaaaaaaa=bbbbbbbbbb\r\nx\r\n".repeat(12_000),
                "",
                "HTTP/1.1 2",
                "HTTP/1.1 200 OK\r\nContent",
                "HTTP/1.1 200 " + "x".repeat(5000),
                "HTTP/1.1 200 OK\r\n" + "X: 12345678\r\n".repeat(8192),
                "HTTP/2.0 200 OK\r\n\r\n",
                "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
                "SSH-2.0-OpenSSH_9.2\r\n",
                "\25\3\3\0\2\2(");
    }

    @ParameterizedTest(name = "response {index}")
    @MethodSource("responses")
    void judgesAResponseAsAChannelDoes(String response) throws Exception {
        Probe identity = new Probe.Http(
                null,
                "GET",
                "/",
                null,
                List.of(),
                List.of(new StatusRange(200, 299)),
                null,
                null,
                true,
                new Field("X-Service", "shop"));
        for (Probe probe :
                List.of(GET, identity, http("GET", "/", List.of(), "well"), http("HEAD", "/", List.of(), "well"))) {
            assertThat(resultOf(plain, probe, response)).as("%s", probe).isEqualTo(resultOf(channels, probe, response));
        }
    }

    @Test
    void sendsTheRequestThatAChannelSends() throws Exception {
        List<Field> headers =
                List.of(new Field("User-Agent", "caf\u00e9"), new Field("X-A", "1"), new Field("X-A", "2"));
        List<Field> beyondTheSendBuffer = List.of(new Field("X-Long", "x".repeat(6 << 20)));
        for (Probe probe : List.of(
                GET, http("POST", "/caf\u00e9?deep=1", headers, null), http("GET", "/", beyondTheSendBuffer, null))) {
            assertThat(requestOf(plain, probe)).isEqualTo(requestOf(channels, probe));
        }
    }

    @Test
    void readsAResponseThatComesByteByByte() throws Exception {
        Running check = run(plain, http("GET", "/", List.of(), "well"));
        try (Socket connection = accept()) {
            connection.setTcpNoDelay(true);
            readRequest(connection);
            for (byte next : OK.getBytes(ISO_8859_1)) {
                connection.getOutputStream().write(next);
                onLoop(() -> null);
            }
            assertThat(check.result()).isEqualTo("PASS L7 passed");
        }
    }

    @Test
    void resetsEachConnectionAndUsesANewPort() throws Exception {
        Set<Integer> ports = new HashSet<>();
        for (int i = 0; i < 5; i++) {
            Running check = run(plain, GET);
            try (Socket connection = accept()) {
                ports.add(connection.getPort());
                readRequest(connection);
                connection.getOutputStream().write(OK.getBytes(ISO_8859_1));
                assertThat(check.result()).isEqualTo("PASS L7 passed");
                assertThatThrownBy(connection.getInputStream()::read).isInstanceOf(SocketException.class);
            }
        }
        assertThat(ports).hasSizeGreaterThan(1);
    }

    @Test
    void carriesNothingOverToTheNextCheck() throws Exception {
        try (Socket unused = new Socket()) {
            unused.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            InetSocketAddress refusing = (InetSocketAddress) unused.getLocalSocketAddress();
            for (int i = 0; i < 20; i++) {
                assertThat(resultOf(plain, GET, OK + OK.repeat(1000))).isEqualTo("PASS L7 passed");
                assertThat(resultOf(plain, GET, "")).isEqualTo("FAIL L7 closed early");
                assertThat(run(plain, TCP, refusing).result()).isEqualTo("FAIL L4 refused");
            }
        }
    }

    @Test
    void reportsAReset() throws Exception {
        Running check = run(plain, GET);
        try (Socket connection = accept()) {
            readRequest(connection);
            connection.setSoLinger(true, 0);
        }
        assertThat(check.result()).isEqualTo("FAIL L7 reset");
        assertThat(resultOf(plain, GET, OK)).isEqualTo("PASS L7 passed");
    }

    @Test
    void timesOutAtTheLayerThatItHasReached() throws Exception {
        Running waiting = run(plain, GET);
        try (Socket connection = accept()) {
            readRequest(connection);
            loop.loop().execute(waiting.attempt()::expire);
            assertThat(waiting.result()).isEqualTo("FAIL L7 timed out");
        }
        Running connecting = onLoop(() -> {
            Running started = begin(plain, GET, address());
            started.attempt().expire();
            return started;
        });
        assertThat(connecting.result()).isEqualTo("FAIL L4 timed out");
    }

    @Test
    void resetsTheConnectionAndReportsNothingAfterACancel() throws Exception {
        Running check = run(plain, GET);
        try (Socket connection = accept()) {
            readRequest(connection);
            loop.loop().submit(check.attempt()::cancel).sync();
            loop.loop().submit(check.attempt()::expire).sync();
            assertThatThrownBy(connection.getInputStream()::read).isInstanceOf(SocketException.class);
        }
        assertThat(check.future()).isNotDone();
    }

    @Test
    void reportsAConnectThatFailsAtOnceOnlyAfterTheStart() throws Exception {
        // Linux rejects a TCP connect to the loopback network's broadcast address without sending a packet.
        InetSocketAddress broadcast = new InetSocketAddress("127.255.255.255", 80);
        Running check = onLoop(() -> {
            Running started = begin(plain, TCP, broadcast);
            assertThat(started.future()).isNotDone();
            return started;
        });
        assertThat(check.result()).isEqualTo("FAIL L4 unreachable");
    }

    @Test
    void blamesItselfForAnInvalidRequest() throws Exception {
        Probe invalid = http("GET", "/", List.of(new Field("X-A", "a\r\nb")), null);
        assertThat(run(plain, invalid).result())
                .startsWith("INCONCLUSIVE SELF internal error")
                .isEqualTo(run(channels, invalid).result());
    }

    @Test
    void closesItsSpareSocketsWhenChecksStop() throws Exception {
        plain.stop();
        plain = new NetworkProber(
                withoutChannels, new EpollProbeSockets((IoEventLoop) loop.loop(), Duration.ofMillis(10)));
        List<String> before = OpenDescriptors.now();
        for (int round = 0; round < 2; round++) {
            assertThat(run(plain, TCP).result()).isEqualTo("PASS L4 passed");
            Await.until(
                    Duration.ofMillis(PATIENCE_MILLIS),
                    () -> "only " + before + " are open, but there are " + OpenDescriptors.now(),
                    () -> before.containsAll(OpenDescriptors.now()));
        }
    }

    @Test
    void passesMoreChecksAtOnceThanItKeepsSockets() throws Exception {
        for (int round = 0; round < 3; round++) {
            List<Running> checks = onLoop(() -> IntStream.range(0, 2 * EpollProbeSockets.MAX_SPARE)
                    .mapToObj(i -> begin(plain, TCP, address()))
                    .toList());
            List<String> results = new ArrayList<>();
            for (Running check : checks) {
                results.add(check.result());
            }
            assertThat(results).containsOnly("PASS L4 passed");
        }
    }

    @Test
    void alternatesBetweenAddressFamilies() throws Exception {
        InetAddress ipv6 = NetUtil.LOCALHOST6;
        assumeTrue(NetworkInterface.getByInetAddress(ipv6) != null, "needs IPv6");
        try (ServerSocket other = listen(ipv6)) {
            for (ServerSocket each : List.of(server, other, server, other)) {
                assertThat(run(plain, TCP, (InetSocketAddress) each.getLocalSocketAddress())
                                .result())
                        .isEqualTo("PASS L4 passed");
            }
        }
    }

    private record Running(Attempt attempt, CompletableFuture<ProbeResult> future) {
        String result() throws Exception {
            ProbeResult result = future.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            return result.outcome() + " " + result;
        }
    }

    private String resultOf(NetworkProber prober, Probe probe, String response) throws Exception {
        Running check = run(prober, probe);
        try (Socket connection = accept()) {
            readRequest(connection);
            try {
                connection.getOutputStream().write(response.getBytes(ISO_8859_1));
                connection.shutdownOutput();
            } catch (SocketException reset) {
                // The check had its result before the end of the response.
            }
            return check.result();
        }
    }

    private String requestOf(NetworkProber prober, Probe probe) throws Exception {
        run(prober, probe);
        try (Socket connection = accept()) {
            return readRequest(connection);
        }
    }

    private Running run(NetworkProber prober, Probe probe) throws Exception {
        return run(prober, probe, address());
    }

    private Running run(NetworkProber prober, Probe probe, InetSocketAddress address) throws Exception {
        return onLoop(() -> begin(prober, probe, address));
    }

    private static Running begin(NetworkProber prober, Probe probe, InetSocketAddress address) {
        CompletableFuture<ProbeResult> result = new CompletableFuture<>();
        return new Running(
                prober.start(probe, new Target(address, null, null, ProxyHeader.NONE), result::complete), result);
    }

    private <T> T onLoop(Callable<T> work) throws Exception {
        return loop.loop().submit(work).get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private InetSocketAddress address() {
        return (InetSocketAddress) server.getLocalSocketAddress();
    }

    private static ServerSocket listen(InetAddress address) throws IOException {
        ServerSocket socket = new ServerSocket(0, 1024, address);
        socket.setSoTimeout(PATIENCE_MILLIS);
        return socket;
    }

    private Socket accept() throws IOException {
        Socket connection = server.accept();
        connection.setSoTimeout(PATIENCE_MILLIS);
        return connection;
    }

    private static String readRequest(Socket connection) throws IOException {
        InputStream in = connection.getInputStream();
        StringBuilder request = new StringBuilder();
        byte[] bytes = new byte[64 * 1024];
        while (request.indexOf("\r\n\r\n", request.length() - 4) < 0) {
            int count = in.read(bytes);
            assertThat(count).isPositive();
            request.append(new String(bytes, 0, count, ISO_8859_1));
        }
        return request.toString();
    }

    private static Probe http(String method, String path, List<Field> headers, String body) {
        return new Probe.Http(
                null, method, path, null, headers, List.of(new StatusRange(200, 299)), body, null, false, null);
    }
}
