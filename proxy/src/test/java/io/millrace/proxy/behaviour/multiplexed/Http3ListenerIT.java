package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.Http3Client.Call;
import io.millrace.proxy.testing.PeerBans;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How a listener's certificates, limits, reloads and stop apply to HTTP/3. */
@ExtendWith(CleanState.class)
class Http3ListenerIT {
    /** Makes a datagram that can be told from all others by its size. */
    private static final int FRAME_BYTES = 600;

    @AutoClose
    private Http3Site site;

    @BeforeEach
    void prepare(@TempDir Path folder) throws IOException {
        site = new Http3Site(folder);
    }

    private static final String FAILURES = "millrace.listener.entrance.failures";

    private String altSvc(String authority) throws IOException {
        Socket socket = new Socket(site.node.web().getAddress(), site.node.web().getPort());
        try (Http2Client client = Http2Client.over(TlsClients.secure(socket, "a.test", "h2"))) {
            return client.headers(1, true, ":method", "GET", ":scheme", "https", ":authority", authority, ":path", "/")
                    .answer(1)
                    .fields()
                    .get("alt-svc");
        }
    }

    @Test
    void announcesThePortThatTheClientUsedWhileHttp3IsOn() throws Exception {
        site.start().close();
        assertThat(altSvc("a.test")).isEqualTo("h3=\":443\"; ma=86400");
        assertThat(altSvc("a.test:8443")).isEqualTo("h3=\":8443\"; ma=86400");
        assertThat(altSvc("[::1]:444")).isEqualTo("h3=\":444\"; ma=86400");

        site.node.reload(site.setup().replace("http3: on", "http3: off"));
        assertThat(altSvc("a.test")).isNull();
    }

    @Test
    void choosesTheCertificateByNameAndFollowsAReload() throws Exception {
        X509Bundle other = Certificates.rsa("*.b.test");
        Certificates.write(site.folder, "b", other);
        try (Http3Client early = site.start()) {
            site.tls = ", { certificate: DIR/b.pem, key: DIR/b.key } ], unknown-names: refuse";
            site.node.reload(site.setup("http2: { max-streams: 7 }"));

            try (Http3Client named = Http3Client.connect(site.node.web(), "X.b.test", null);
                    Http3Client nameless = Http3Client.connect(site.node.web(), "127.0.0.1", null)) {
                assertThat(named.serverCertificate()).isEqualTo(other.getCertificate());
                assertThat(named.get("/").status()).isEqualTo("421");
                assertThat(nameless.serverCertificate()).isEqualTo(early.serverCertificate());
            }
            assertThatThrownBy(() -> Http3Client.connect(site.node.web(), "c.test", null))
                    .isInstanceOf(IOException.class);
            site.awaitMeter(1, FAILURES, "reason", "unknown_name");
            assertThat(early.get("/").status()).isEqualTo("200");
            assertThat(early.goAways).isEmpty();
        }
    }

    @Test
    void verifiesClientCertificates() throws Exception {
        X509Bundle revoked = Certificates.client(Certificates.authority(), "CN=bert");
        Certificates.writeAuthority(site.folder, "ca", Certificates.authority());
        RevocationLists.write(
                site.folder.resolve("crl.pem"),
                Certificates.authority(),
                Instant.now().plus(Duration.ofDays(1)),
                revoked);
        site.tls = ", client-auth: { mode: required, ca: DIR/ca.pem, crl: DIR/crl.pem }";
        site.node = TestNode.start(site.setup());

        for (X509Bundle refused :
                Arrays.asList(null, revoked, Certificates.client(Certificates.newAuthority("Other"), "CN=anna"))) {
            // In TLS 1.3 the client is done before the server has judged it.
            try (Http3Client client = Http3Client.connect(site.node.web(), "a.test", refused)) {
                assertThat(client.closeCode()).as("a TLS alert").isBetween(0x100, 0x1ff);
            }
        }
        site.awaitMeter(3, FAILURES, "reason", "handshake_failed");
        try (Http3Client anna = Http3Client.connect(
                site.node.web(), "a.test", Certificates.client(Certificates.authority(), "CN=anna"))) {
            assertThat(anna.get("/", "x-ssl-client-dn", "CN=admin").status()).isEqualTo("200");
        }
        assertThat(site.backend.connection(0).received()).contains("CN=anna").doesNotContain("admin");
    }

    @Test
    void acceptsAClientWithAP521Key() throws Exception {
        Certificates.writeAuthority(site.folder, "ca", Certificates.authority());
        site.tls = ", client-auth: { mode: required, ca: DIR/ca.pem }";
        site.node = TestNode.start(site.setup());
        KeyPair keys = Certificates.p521();
        X509Bundle anna = Certificates.client(Certificates.authority(), "CN=anna", builder -> builder.keyPair(keys));
        try (Http3Client client = Http3Client.connect(site.node.web(), "a.test", anna)) {
            assertThat(client.get("/").status()).isEqualTo("200");
        }
        assertThat(site.backend.connection(0).received()).contains("SUCCESS");
    }

    @Test
    void retransmitsTheEndOfAResponseWhoseDataIsAcknowledged() throws Exception {
        site.start().close();
        CountDownLatch hasData = new CountDownLatch(1);
        CountDownLatch nextRequest = new CountDownLatch(1);
        try (UdpDetour detour = new UdpDetour(site.node.web());
                Http3Client client = Http3Client.connect(detour.address())) {
            site.backend.script(connection -> {
                if (connection.requestOrNull().target().equals("/first")) {
                    detour.released = new CompletableFuture<>();
                    connection.send(
                            "HTTP/1.1 200 OK\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n");
                    Await.passed(hasData);
                    connection.sendSeen("0\r\n\r\n");
                    client.start("GET", "/next").end();
                    detour.released.complete(null);
                } else {
                    connection.send("HTTP/1.1 204 No Content\r\n\r\n");
                    nextRequest.countDown();
                }
            });
            Http3Client.Call call = client.start("GET", "/first").end();
            assertThat(call.head()).containsEntry(":status", "200");
            assertThat(call.text(2)).isEqualTo("ok");

            // The end is lost, and only then does the node get the acknowledgement of the data.
            detour.deaf = true;
            hasData.countDown();
            Await.passed(nextRequest);
            detour.deaf = false;

            assertThat(call.reply().resetCode()).isEqualTo(-1);
        }
    }

    @Test
    void countsTowardsTheConnectionLimit() throws Exception {
        try (Http3Client first = site.start("connection-limit: { max: 1 }")) {
            assertThat(first.get("/").status()).isEqualTo("200");
            assertThat(RawClient.endingOf(site.node.web())).isNotNull();
            try (Http3Client second = site.connect()) {
                Await.until("closed", second::closed);
            }
            site.awaitMeter(2, FAILURES, "reason", "connection_limited");
        }
        Await.until("all closed", () -> site.node.node().admission().open() == 0);
        try (Http3Client third = site.connect()) {
            assertThat(third.get("/").status()).isEqualTo("200");
        }
    }

    @ParameterizedTest
    @Tag("lab")
    @ValueSource(strings = {"POST", "GET"})
    void noticesTheEndOfARequestThatComesWithRetransmittedBytes(String method) throws Exception {
        site.start("buffering: on").close();
        site.backend.script(BackendScript.http(request -> Answers.ok("all")));
        try (UdpDetour detour = new UdpDetour(site.node.web());
                Http3Client client = Http3Client.connect(detour.address())) {
            Http3Client.Call call = method.equals("GET")
                    ? client.start(method, "/")
                    : client.start(method, "/").data("body");

            assertThat(client.get("/").body())
                    .as("a response that acknowledges all so far")
                    .isEqualTo("all");

            // The acknowledgement of a reserved frame is lost, and so is the FIN. The client then sends both together.
            CountDownLatch sentTwice = new CountDownLatch(2);
            detour.deaf = true;
            detour.loses = bytes -> {
                if (bytes > FRAME_BYTES) {
                    sentTwice.countDown();
                }
                return bytes < FRAME_BYTES && sentTwice.getCount() == 1;
            };
            call.raw(frame(0x21)).end();
            Await.passed(sentTwice);
            detour.deaf = false;

            assertThat(call.reply().body()).isEqualTo("all");
        }
    }

    @Test
    @Tag("lab")
    void aResetAfterLostDataAndTheEndDoesNotCompleteTheUpload() throws Exception {
        site.start("").close();
        try (UdpDetour detour = new UdpDetour(site.node.web());
                Http3Client client = Http3Client.connect(detour.address())) {
            Http3Client.Call call = client.start("POST", "/").data("first");
            Await.until(
                    "the start of the upload",
                    () -> site.backend.connections().stream()
                            .anyMatch(each -> each.received().contains("first")));

            detour.loses = bytes -> bytes > FRAME_BYTES;
            call.raw(frame(0)).data("last").end().cancelUpload();

            var backend = site.backend.connection(0);
            Await.until(
                    "the end of the upload",
                    () -> backend.seenEndingOrNull() != null
                            || backend.received().endsWith("0\r\n\r\n"));
            assertThat(backend.received()).endsWith("first\r\n");
        }
    }

    @Test
    @Tag("lab")
    void aCancellationThatOvertakesItsRequestReachesTheBackend() throws Exception {
        site.start().close();
        site.backend.script(connection -> {
            if (connection.requestOrNull().target().equals("/")) {
                connection.send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
            }
            BackendScript.silent().serve(connection);
        });
        try (UdpDetour detour = new UdpDetour(site.node.web());
                Http3Client client = Http3Client.connect(detour.address())) {
            assertThat(client.get("/").status()).isEqualTo("200");

            detour.loses = bytes -> bytes > FRAME_BYTES;
            client.start("GET", "/silent", "x-padding", "X".repeat(FRAME_BYTES))
                    .end()
                    .cancelResponse();
            CountDownLatch retransmitted = new CountDownLatch(2);
            detour.loses = bytes -> {
                if (bytes > FRAME_BYTES) {
                    retransmitted.countDown();
                }
                return bytes > FRAME_BYTES && retransmitted.getCount() > 0;
            };

            site.awaitMeter(1, "millrace.http.exchanges.failed", "reason", "client_gone");
            site.awaitBackendClosed();
        }
    }

    private static byte[] frame(int type) {
        return ByteBuffer.allocate(3 + FRAME_BYTES)
                .put((byte) type)
                .putShort((short) (0x4000 | FRAME_BYTES))
                .array();
    }

    @Test
    void appliesTheAccessListAlsoAfterAChangeOfAddress() throws Exception {
        site.start("access: { deny: [ 127.0.0.3 ] }").close();
        try (UdpDetour detour = new UdpDetour(site.node.web());
                Http3Client client = Http3Client.connect(detour.address())) {
            assertThat(client.get("/").status()).isEqualTo("200");
            detour.moveTo("127.0.0.2");
            Await.until("the new address at the backend", () -> {
                assertThatCode(() -> client.get("/")).doesNotThrowAnyException();
                return site.backend.connection(0).received().contains("X-Forwarded-For: 127.0.0.2");
            });

            detour.moveTo("127.0.0.3");
            client.start("GET", "/").end();
            assertThat(client.closeCode()).isZero();
            site.awaitMeter(1, FAILURES, "reason", "denied");

            try (Http3Client other = site.connect();
                    DatagramSocket denied = new DatagramSocket(0, InetAddress.getByName("127.0.0.3"))) {
                send(denied, detour.firstDatagram());
                site.awaitMeter(2, FAILURES, "reason", "denied");
                assertThat(other.get("/").status()).isEqualTo("200");
            }
        }
    }

    @Test
    void endsAndRefusesABannedClient() throws Exception {
        site.node = TestNode.start(site.setup());
        try (UdpDetour detour = new UdpDetour(site.node.web());
                Http3Client client = Http3Client.connect(detour.address());
                DatagramSocket banned = new DatagramSocket(0, InetAddress.ofLiteral("127.0.0.1"))) {
            assertThat(client.get("/").status()).isEqualTo("200");

            PeerBans.ban(site.node.node(), List.of("127.0.0.1"), Duration.ofHours(1));

            Await.until("the connection is closed", client::closed);
            Await.until("a handshake is refused", () -> {
                assertThatCode(() -> send(banned, detour.firstDatagram())).doesNotThrowAnyException();
                return site.node.meter(FAILURES, "reason", "banned") > 0;
            });
        }
    }

    @Test
    void keepsAConnectionWhosePortChangesBetweenWorkers() throws Exception {
        site.node = TestNode.start(4, site.setup());
        try (UdpDetour detour = new UdpDetour(site.node.web());
                Http3Client client = Http3Client.connect(detour.address())) {
            for (int move = 0; move < 10; move++) {
                assertThat(client.get("/").body()).isEqualTo("body");
                detour.moveTo("127.0.0.1");
            }
        }
        assertThat(site.node.meter("millrace.http3.connections")).isEqualTo(1);
    }

    @Test
    @ExpectedLog("connection turned away")
    void asksForProofOfAddressWhenHalfFullAndRefusesWhenFull() throws Exception {
        try (Http3Client first = site.start("max-connections: 2")) {
            assertThat(site.node.meter("millrace.quic.retries")).isZero();
            try (Http3Client second = site.connect()) {
                assertThat(second.get("/").status()).isEqualTo("200");
                assertThat(site.node.meter("millrace.quic.retries")).isPositive();

                assertThatThrownBy(site::connect).hasCauseInstanceOf(ExecutionException.class);
                assertThat(site.node.meter("millrace.listener.connections.refused"))
                        .isPositive();
            }
            site.awaitMeter(1, "millrace.listener.connections.open");
            site.connect().close();
            assertThat(first.get("/").status()).isEqualTo("200");
        }
    }

    @Test
    void aClientWaitsForASlotIfTheListenerSaysSo() throws Exception {
        CompletableFuture<String> waiting;
        try (Http3Client first = site.start("max-connections: 1", "when-full: wait")) {
            double retries = site.node.meter("millrace.quic.retries");
            waiting = CompletableFuture.supplyAsync(() -> {
                try (Http3Client second = site.connect()) {
                    return second.get("/").status();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            Await.until("its Retry", () -> site.node.meter("millrace.quic.retries") > retries);
            assertThat(first.get("/").status()).isEqualTo("200");
            assertThat(waiting).isNotDone();
        }
        assertThat(waiting.get(10, TimeUnit.SECONDS)).isEqualTo("200");
    }

    /** An unproven packet may be forged, or be a late part of a ClientHello whose first part got a Retry. */
    @ParameterizedTest
    @CsvSource({
        "1, 100, 100, 0",
        "100, 1, 100, 0",
        "100, 100, 1, 0",
        "3, 100, 100, 1",
        "100, 3, 100, 1",
        "100, 100, 3, 1"
    })
    void unprovenAddressesTakeAtMostHalfOfTheSlots(int ofListener, int ofNode, int handshakes, int taken)
            throws Exception {
        site.tls = ", handshake-timeout: 1m, max-handshakes: " + handshakes;
        site.node = TestNode.start(
                site.setup("max-connections: " + ofListener) + "limits: { connections: " + ofNode + " }\n");
        List<byte[]> hellos = List.of(firstDatagramOfAClient(), firstDatagramOfAClient());
        for (byte[] hello : hellos) {
            try (DatagramSocket silent = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
                silent.setSoTimeout(10_000);
                send(silent, hello);
                silent.receive(new DatagramPacket(new byte[2048], 2048));
            }
        }

        assertThat(site.node.meter("millrace.listener.connections.open")).isEqualTo(taken);
        closeAfterARequest(site.connect());
    }

    private byte[] firstDatagramOfAClient() throws IOException {
        try (UdpDetour detour = new UdpDetour(site.node.web())) {
            closeAfterARequest(Http3Client.connect(detour.address()));
            site.awaitMeter(0, "millrace.listener.connections.open");
            return detour.firstDatagram();
        }
    }

    @Test
    void unfinishedHandshakesTimeOutAndAreLimitedByRetry() throws Exception {
        site.tls = ", max-handshakes: 4, handshake-timeout: 1s";
        site.node = TestNode.start(1, site.setup());
        List<byte[]> hellos = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            hellos.add(firstDatagramOfAClient());
        }
        try (DatagramSocket silent = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            for (byte[] hello : hellos) {
                send(silent, hello);
            }
            site.awaitMeter(3, "millrace.quic.retries");
            site.connect().close();
            site.awaitMeter(2, FAILURES, "reason", "timeout");
        }
    }

    @Test
    void answersAnotherServersTokenWithARetry() throws Exception {
        site.start().close();
        ByteBuffer initial = ByteBuffer.allocate(1200)
                .put((byte) 0xc0)
                .putInt(1)
                .put((byte) 8)
                .putLong(7)
                .put((byte) 0)
                .put((byte) 30);
        try (DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            socket.setSoTimeout(10_000);
            send(socket, initial.array());
            DatagramPacket reply = new DatagramPacket(new byte[1500], 1500);
            socket.receive(reply);

            assertThat(reply.getData()[0] & 0xf0).as("the packet's type").isEqualTo(0xf0);
        }
    }

    @Test
    void offersVersion1ToAClientOfVersion2() throws Exception {
        site.start().close();
        try (DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            socket.setSoTimeout(10_000);
            send(socket, Arrays.copyOf(HexFormat.of().parseHex("d0" + "6b3343cf" + "02aaaa" + "01bb"), 1200));
            DatagramPacket reply = new DatagramPacket(new byte[1500], 1500);
            socket.receive(reply);

            assertThat(HexFormat.of().formatHex(reply.getData(), 0, reply.getLength()))
                    .isEqualTo("c0" + "00000000" + "01bb" + "02aaaa" + "00000001");
        }
    }

    @Test
    void garbageIsCountedAndNotLogged() throws Exception {
        Random random = new Random(39);
        try (Http3Client client = site.start();
                DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            int logged = CapturedLog.attached().lines().size();
            for (int sent = 1; sent <= 200; sent++) {
                byte[] garbage = new byte[sent % 2 == 0 ? 1200 : random.nextInt(1200)];
                random.nextBytes(garbage);
                if (sent % 2 == 0) {
                    ByteBuffer.wrap(garbage)
                            .put((byte) 0xc0)
                            .putInt(1)
                            .put((byte) 8)
                            .putLong(sent)
                            .putShort((short) 0)
                            .putShort((short) 0x4400);
                }
                send(socket, garbage);
                site.awaitMeter(sent, "millrace.quic.datagrams.dropped");
            }
            assertThat(client.get("/").status()).isEqualTo("200");
            assertThat(CapturedLog.attached().lines()).hasSize(logged);
            site.awaitMeter(1, "millrace.listener.connections.open");
        }
    }

    /** The node may miss the close of a client whose handshake is not yet confirmed. */
    private static void closeAfterARequest(Http3Client client) throws IOException {
        try (client) {
            assertThat(client.get("/").status()).isEqualTo("200");
        }
    }

    private void send(DatagramSocket socket, byte[] bytes) throws IOException {
        socket.send(new DatagramPacket(bytes, bytes.length, site.node.web()));
    }

    private CountDownLatch holdResponses() {
        CountDownLatch held = new CountDownLatch(1);
        site.backend.script(BackendScript.http(request -> {
            Await.passed(held);
            return Answers.ok("done");
        }));
        return held;
    }

    @Test
    @Tag("http3")
    void turningItOffDrainsItsConnectionsAndThenFreesThePort() throws Exception {
        CountDownLatch held = holdResponses();
        try (Http3Client client = site.start()) {
            Call call = client.start("GET", "/").end();
            site.awaitRequests(1);
            String off = site.setup().replace("http3: on", "http3: off");
            site.node.reload(off);
            assertThatThrownBy(site::connect).hasCauseInstanceOf(ExecutionException.class);
            site.node.reload(site.setup());
            site.connect().close();
            site.node.reload(off);

            Await.until("both GOAWAY frames", () -> client.goAways.size() == 2);
            assertThat(client.goAways).containsExactly((1L << 62) - 4, 4L);
            held.countDown();
            assertThat(call.reply().body()).isEqualTo("done");
            assertThat(client.closeCode()).isEqualTo(Http3ErrorCode.H3_NO_ERROR.code());
        }
        awaitFreeUdpPort();
    }

    /** The port may outlast a reload: it waits for its last connection, and on NIO for the worker's next poll. */
    private void awaitFreeUdpPort() {
        Await.until("the UDP port is free", () -> {
            try (DatagramSocket socket = new DatagramSocket(site.node.web())) {
                return socket.isBound();
            } catch (IOException taken) {
                return false;
            }
        });
    }

    @Test
    @Tag("http3")
    void aLeavingConnectionWaitsForAClientThatLacksTheResponse() throws Exception {
        CountDownLatch held = holdResponses();
        site.node = TestNode.start(site.setup("http2: { max-requests: 1 }"));
        try (UdpDetour detour = new UdpDetour(site.node.web());
                Http3Client client = Http3Client.connect(detour.address())) {
            Call call = client.start("GET", "/").end();
            Await.until("GOAWAY", () -> !client.goAways.isEmpty());
            detour.deaf = true;
            held.countDown();
            assertThat(Await.holdsWithin(
                            Duration.ofSeconds(5), () -> site.node.meter("millrace.listener.connections.open") == 0))
                    .as("closed during the outage")
                    .isFalse();
            detour.deaf = false;

            assertThat(call.reply().body()).isEqualTo("done");
        }
    }

    @Test
    void onlyTheConnectionsOfAnAddressThatTheListenerGivesUpDrain() throws Exception {
        site.node = TestNode.start(site.setup().replace("bind: 127.0.0.1:0", "bind: [ 127.0.0.1:0, 127.0.0.1:0 ]"));
        List<InetSocketAddress> addresses =
                site.node.node().inForce().listeners().get(0).addresses();
        try (Http3Client kept = Http3Client.connect(addresses.get(0));
                Http3Client lost = Http3Client.connect(addresses.get(1))) {
            assertThat(kept.get("/").status()).isEqualTo("200");
            assertThat(lost.get("/").status()).isEqualTo("200");

            site.node.reload(site.setup());

            Await.until("GOAWAY", () -> !lost.goAways.isEmpty());
            assertThat(kept.get("/").status()).isEqualTo("200");
            assertThat(kept.goAways).isEmpty();
        }
    }

    @Test
    void aReloadFailsIfTheUdpPortIsTaken() throws Exception {
        closeAfterARequest(site.start());
        site.awaitMeter(0, "millrace.listener.connections.open");
        site.node.reload(site.setup().replace("http3: on", "http3: off"));
        awaitFreeUdpPort();
        try (DatagramSocket taken = new DatagramSocket(site.node.web())) {
            assertThatThrownBy(() -> site.node.reload(site.setup()))
                    .hasMessageContaining("UDP port " + taken.getLocalPort() + " for http3: the port is in use");
            assertThat(altSvc("a.test")).isNull();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http2: { max-requests: 1 }", "http2: { max-age: 1s }", "timeouts: { client-idle: 1s }"})
    void aConnectionAtItsLimitGetsGoAway(String limit) throws Exception {
        try (Http3Client client = site.start(limit)) {
            assertThat(client.get("/").status()).isEqualTo("200");

            Await.until("GOAWAY", () -> !client.goAways.isEmpty());
        }
    }

    @Test
    @ExpectedLog("memory budget")
    @Tag("http3")
    void slowClientsCountInTheMemoryBudgetAndAreShed() throws Exception {
        site.node = TestNode.startWithBudget("16MiB", site.setup("http2: { window: 16MiB }"));
        CompletableFuture<Void> reads = new CompletableFuture<>();
        site.backend.script(connection -> reads.join());
        try (Http3Client one = site.connect();
                Http3Client two = site.connect();
                Http3Client three = site.connect()) {
            byte[] body = new byte[32 << 20];
            for (Http3Client client : List.of(one, two, three)) {
                var unused = client.start("PUT", "/").send(body);
            }
            Await.until(
                    Duration.ofSeconds(40),
                    site.node::meters,
                    () -> site.node.meter("millrace.memory.shed", "kind", "request") > 0);
        } finally {
            reads.complete(null);
        }
    }
}
