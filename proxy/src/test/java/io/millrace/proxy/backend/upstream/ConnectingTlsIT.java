package io.millrace.proxy.backend.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamHttp2Config;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.Recorder;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.tls.ClientTls;
import io.millrace.proxy.net.tls.TlsSocket;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.buffer.Unpooled;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Connections to backends over TLS, up to the first byte of what they are for. */
@Timeout(30)
@ExtendWith(CleanState.class)
class ConnectingTlsIT {

    private static final String NAME = "backend.test";
    private static final Origin HERE = new Origin("lb.yaml", 1, 1, "");
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final Workers workers = new Workers(1, TestTransport.inForce(), 1, 0);
    private final Worker worker = workers.all().get(0);
    private final Recorder events = new Recorder();
    private final CompletableFuture<TcpSocket> connected = new CompletableFuture<>();
    private final CompletableFuture<ConnectFailure> failed = new CompletableFuture<>();
    private Endpoint endpoint;
    private Connecting connecting;

    @TempDir
    private Path folder;

    @AfterEach
    void close() {
        workers.close();
    }

    private PoolTlsConfig trusting(X509Bundle authority) {
        FileRef ca = new FileRef(Certificates.writeAuthority(folder, "ca", authority), HERE);
        return new PoolTlsConfig(true, true, ca, null, null, TlsProfile.INTERMEDIATE, List.of(), null);
    }

    private static ClientTls load(PoolTlsConfig config, Provider provider) {
        Loading loading = new Loading();
        ClientTls tls = ClientTls.loadOrNull(
                new ClientTls.Plan(config, List.of("h2", "http/1.1"), Set.of(), provider), null, loading);
        assertThat(loading.problems()).isEmpty();
        return tls;
    }

    private void connect(
            InetSocketAddress address, PoolTlsConfig config, Provider provider, byte[] header, long nanos) {
        Endpoint.Way way = new Endpoint.Way(
                new UpstreamConfig(
                        config, UpstreamProtocol.AUTO, new UpstreamHttp2Config(100, 4, 65_536), SendProxy.OFF),
                NAME);
        endpoint = new Endpoint(new Endpoint.Identity("pool", "zone", address, way), 1);
        Prelude prelude = Prelude.ofHttp(header, load(config, provider));
        onLoop(() -> {
            connecting = new Connecting(worker, endpoint, new Outcome());
            connecting.start(64 * 1024, nanos, prelude);
        });
    }

    private void connect(TlsBackend backend, PoolTlsConfig config) {
        connect(backend.address(), config, Provider.BORINGSSL, null, TIMEOUT_NANOS);
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    private void refuses(X509Bundle certificate, X509Bundle trusted, String reason) throws Exception {
        try (TlsBackend backend = new TlsBackend(certificate, false, 0)) {
            connect(backend, trusting(trusted));
            assertThat(failed.get(10, TimeUnit.SECONDS)).isEqualTo(ConnectFailure.TLS_FAILED);
            assertThat(ConnectFailure.TLS_FAILED.blamesEndpoint()).isTrue();
            assertThat(endpoint.connectFailures().sum()).isEqualTo(1);
            assertThat(CapturedLog.attached().lines())
                    .extracting(CapturedLog.Line::message)
                    .contains("endpoint " + endpoint + ": the certificate of "
                            + endpoint.identity().hostAndPort() + " is not trusted: " + reason);
        }
    }

    @ParameterizedTest
    @EnumSource
    void speaksTlsWithABackendOfTheRightName(Provider provider) throws Exception {
        try (TlsBackend backend = new TlsBackend(Certificates.ecdsa(NAME), false, 0)) {
            connect(backend.address(), trusting(Certificates.authority()), provider, null, TIMEOUT_NANOS);
            TlsSocket socket = (TlsSocket) connected.get(10, TimeUnit.SECONDS);
            assertThat(socket.applicationProtocolOrNull()).isEqualTo("http/1.1");
            onLoop(() -> {
                socket.handler(events);
                socket.reading(true);
                socket.write(Unpooled.copiedBuffer("echo", StandardCharsets.US_ASCII), 4);
                socket.flush();
            });
            Await.until("echo", () -> events.dataBytes() == 4);
            onLoop(socket::endOutput);
            Await.until("the end", () -> events.heard("end"));
            onLoop(socket::close);
            assertThat(endpoint.connectFailures().sum()).isZero();
        }
    }

    @Test
    @ExpectedLog("is not for the name")
    void refusesABackendOfAnotherName() throws Exception {
        refuses(Certificates.ecdsa("other.test"), Certificates.authority(), "it is not for the name " + NAME);
    }

    @Test
    @ExpectedLog("has expired")
    void refusesABackendWhoseCertificateHasExpired() throws Exception {
        X509Bundle old = Certificates.serverBuilder(Algorithm.ecp256, NAME)
                .notBefore(Instant.now().minus(Duration.ofDays(9)))
                .notAfter(Instant.now().minus(Duration.ofDays(2)))
                .buildIssuedBy(Certificates.authority());
        refuses(old, Certificates.authority(), "it has expired");
    }

    @Test
    @ExpectedLog("no trusted authority")
    void refusesABackendOfAnUnknownAuthority() throws Exception {
        refuses(Certificates.ecdsa(NAME), Certificates.newAuthority("Another"), "no trusted authority has issued it");
    }

    @Test
    void takesAnyCertificateWhereItIsNotToVerify() throws Exception {
        try (TlsBackend backend = new TlsBackend(Certificates.ecdsa("other.test"), false, 0)) {
            connect(
                    backend,
                    new PoolTlsConfig(false, true, null, null, null, TlsProfile.INTERMEDIATE, List.of(), null));
            onLoop(connected.get(10, TimeUnit.SECONDS)::close);
        }
    }

    @Test
    void showsItsCertificateToABackendThatAsks() throws Exception {
        X509Bundle own = Certificates.client(Certificates.authority(), "CN=millrace");
        Certificates.PemFiles files = Certificates.write(folder, "own", own);
        CertificateFiles certificate =
                new CertificateFiles(new FileRef(files.chain(), HERE), new FileRef(files.key(), HERE), null, null);
        FileRef ca = new FileRef(Certificates.writeAuthority(folder, "ca", Certificates.authority()), HERE);
        try (TlsBackend backend = new TlsBackend(Certificates.rsa(NAME), true, 0)) {
            connect(backend, new PoolTlsConfig(true, true, ca, null, certificate, TlsProfile.MODERN, List.of(), null));
            assertThat(backend.client.get(10, TimeUnit.SECONDS)).isEqualTo("CN=millrace");
            onLoop(connected.get(10, TimeUnit.SECONDS)::close);
        }
    }

    @Test
    void sendsThePrefixInClearTextBeforeTheHandshake() throws Exception {
        byte[] header = "PROXY UNKNOWN\r\n".getBytes(StandardCharsets.US_ASCII);
        try (TlsBackend backend = new TlsBackend(Certificates.ecdsa(NAME), false, header.length)) {
            connect(backend.address(), trusting(Certificates.authority()), Provider.BORINGSSL, header, TIMEOUT_NANOS);
            TcpSocket socket = connected.get(10, TimeUnit.SECONDS);
            assertThat(backend.before.get(10, TimeUnit.SECONDS)).isEqualTo("PROXY UNKNOWN\r\n");
            onLoop(socket::close);
        }
    }

    @Test
    void theTimeoutHoldsForTheHandshakeAsWell() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 4, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) silent.getLocalSocketAddress();
            connect(address, trusting(Certificates.authority()), Provider.BORINGSSL, null, 1);
            assertThat(failed.get(10, TimeUnit.SECONDS)).isEqualTo(ConnectFailure.TIMED_OUT);
            assertThat(connected).isNotDone();
        }
    }

    @Test
    @ExpectedLog("no TLS with .*: the connection has ended during the handshake")
    void aBackendThatClosesInsteadIsAFailure() throws Exception {
        try (ServerSocket closing = new ServerSocket(0, 4, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) closing.getLocalSocketAddress();
            connect(address, trusting(Certificates.authority()), Provider.BORINGSSL, null, TIMEOUT_NANOS);
            Socket accepted = closing.accept();
            accepted.shutdownOutput();
            assertThat(failed.get(10, TimeUnit.SECONDS)).isEqualTo(ConnectFailure.TLS_FAILED);
            accepted.close();
        }
    }

    @Test
    @ExpectedLog("no TLS with .*WRONG_VERSION_NUMBER|not an SSL/TLS record")
    void aBackendThatSpeaksClearTextIsAFailure() throws Exception {
        try (ServerSocket clear = new ServerSocket(0, 4, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) clear.getLocalSocketAddress();
            connect(address, trusting(Certificates.authority()), Provider.BORINGSSL, null, TIMEOUT_NANOS);
            Socket accepted = clear.accept();
            accepted.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(failed.get(10, TimeUnit.SECONDS)).isEqualTo(ConnectFailure.TLS_FAILED);
            accepted.close();
        }
    }

    @Test
    void saysNothingOfAHandshakeThatWasGivenUp() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 4, InetAddress.getLoopbackAddress())) {
            InetSocketAddress address = (InetSocketAddress) silent.getLocalSocketAddress();
            connect(address, trusting(Certificates.authority()), Provider.BORINGSSL, null, TIMEOUT_NANOS);
            try (Socket accepted = silent.accept()) {
                assertThat(accepted.getInputStream().read()).as("a handshake").isEqualTo(22);
                onLoop(connecting::cancel);
                accepted.getInputStream().readAllBytes();
            }
            assertThat(connected).isNotDone();
            assertThat(failed).isNotDone();
        }
    }

    private final class Outcome implements Connecting.Listener {
        @Override
        public void onConnected(Endpoint from, TcpSocket socket) {
            connected.complete(socket);
        }

        @Override
        public void onConnectFailed(Endpoint from, ConnectFailure failure) {
            failed.complete(failure);
        }
    }
}
