package io.millrace.proxy.behaviour.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.net.proxyprotocol.ProxyHeaderWriter;
import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.net.proxyprotocol.SslTlv;
import io.millrace.proxy.net.proxyprotocol.SslTlvs;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ProxyHeaders;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.StrictReader;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The PROXY protocol before TLS that ends here, or passes through. */
@ExtendWith(CleanState.class)
class ProxyProtocolTlsIT {
    private static final InetSocketAddress CLIENT = new InetSocketAddress("203.0.113.7", 4711);
    private static final InetSocketAddress SERVICE = new InetSocketAddress("198.51.100.1", 443);
    private static final byte[] V1 = ProxyHeaderWriter.v1(CLIENT, SERVICE);
    private static final byte[] V2 =
            ProxyHeaderWriter.v2(CLIENT, SERVICE, new ProxyTlvs(null, bytes("front.test"), bytes("id-1"), null));
    private static final String GET = "GET / HTTP/1.1\r\nHost: shop.test\r\n\r\n";
    private static final String FROM_HERE = "proxy-protocol: { from: [ 127.0.0.1 ] }";
    private static final X509Bundle SHOP = Certificates.ecdsa("shop.test");

    @TempDir
    private Path folder;

    @AutoClose
    private RecordingBackend backend;

    private String tls;
    private SSLContext trusting;

    @BeforeEach
    void start() throws Exception {
        Certificates.PemFiles files = Certificates.write(folder, "shop", SHOP);
        tls = "tls: { certificates: [ { certificate: " + files.chain() + ", key: " + files.key() + " } ] }";
        TrustManagerFactory trust = Certificates.authority().toTrustManagerFactory();
        trusting = SSLContext.getInstance("TLS");
        trusting.init(null, trust.getTrustManagers(), null);
        backend = RecordingBackend.start(BackendScript.http(
                request -> Answers.ok(String.join(",", request.fields().all("x-forwarded-for")))));
    }

    @Test
    void theToldAddressIsTheClientOfRequestsWithinTls() throws Exception {
        try (TestNode node = TestNode.start(setup("https", List.of(tls, FROM_HERE), List.of()))) {
            for (byte[] header : List.of(V1, V2)) {
                assertThat(exchange(node, header, false)).isEqualTo("203.0.113.7");
                assertThat(exchange(node, header, true)).isEqualTo("203.0.113.7");
            }
            assertThat(exchange(node, bytes("PROXY UNKNOWN\r\n"), true)).isEqualTo("127.0.0.1");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"https", "tls", "tls-passthrough"})
    void aHandshakeWithoutTheHeaderIsNotBegun(String protocol) throws Exception {
        List<String> lines = protocol.equals("tls-passthrough") ? List.of(FROM_HERE) : List.of(tls, FROM_HERE);
        try (TestNode node = TestNode.start(setup(protocol, lines, List.of()))) {
            assertThatThrownBy(() -> exchange(node, new byte[0], true)).isInstanceOf(IOException.class);
            Await.until(
                    "the failure counted",
                    () -> node.meter("millrace.listener.entrance.failures", "reason", "bad_proxy_header") == 1);
            assertThat(backend.connections()).isEmpty();
        }
    }

    @Test
    void anEndpointIsToldOfTheHandshakeThatEndedHere() throws Exception {
        backend.script(ProxyHeaders.behind(BackendScript.ok("told")));
        try (TestNode node = TestNode.start(setup("tls", List.of(tls, FROM_HERE), List.of("proxy-protocol: v2")))) {
            assertThat(exchange(node, V2, true)).isEqualTo("told");
        }
        ProxyTlvs told = ProxyHeaders.of(backend.connection(0)).tlvs();
        assertThat(ProxyHeaders.of(backend.connection(0)).source()).isEqualTo(CLIENT);
        assertThat(told.authority()).asString().isEqualTo("shop.test");
        assertThat(told.uniqueId()).asString().isEqualTo("id-1");
        assertThat(SslTlvs.textOrNull(told.ssl(), SslTlv.VERSION)).isEqualTo("TLSv1.3");
        assertThat(SslTlvs.textOrNull(told.ssl(), SslTlv.CIPHER)).startsWith("TLS_");
        assertThat(told.ssl()).as("no certificate of the client").startsWith(1, 0, 0, 0, 1);
    }

    @Test
    void tlsThatPassesThroughHasOneHeaderBeforeItOnEachSide() throws Exception {
        SSLContext serving = SSLContext.getInstance("TLS");
        serving.init(SHOP.toKeyManagerFactory().getKeyManagers(), null, null);
        backend.script(ProxyHeaders.beforeTls(serving, "from within"));
        String text = setup("tls-passthrough", List.of(FROM_HERE), List.of("proxy-protocol: v2"));
        try (TestNode node = TestNode.start(text)) {
            for (boolean atOnce : new boolean[] {true, false}) {
                assertThat(exchange(node, V2, atOnce)).isEqualTo("from within");
            }
        }
        assertThat(backend.connections())
                .hasSize(2)
                .allSatisfy(each -> assertThat(ProxyHeaders.of(each).source()).isEqualTo(CLIENT))
                .allSatisfy(each -> assertThat(ProxyHeaders.of(each).tlvs().authority())
                        .asString()
                        .isEqualTo("front.test"));
    }

    private String setup(String protocol, List<String> listenerLines, List<String> poolLines) {
        return Setup.listener("web", protocol, new ArrayList<>(listenerLines))
                + Setup.pool(poolLines, Setup.zone("a", "primary", backend.address()));
    }

    /** One request within TLS behind {@code header}, whose bytes come alone or at once with the first of TLS. */
    private String exchange(TestNode node, byte[] header, boolean atOnce) throws IOException {
        try (Socket raw = atOnce ? new Prefixed(header) : new Socket()) {
            raw.setTcpNoDelay(true);
            raw.setSoTimeout(10_000);
            raw.connect(node.web());
            if (!atOnce) {
                raw.getOutputStream().write(header);
            }
            SSLSocket within = (SSLSocket) trusting.getSocketFactory().createSocket(raw, "shop.test", 443, true);
            SSLParameters parameters = within.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            within.setSSLParameters(parameters);
            within.getOutputStream().write(bytes(GET));
            return new StrictReader(within.getInputStream()).response("GET").text();
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** A socket that sends some bytes at once with the first that it is given. */
    private static final class Prefixed extends Socket {
        private byte[] prefix;

        Prefixed(byte[] prefix) {
            this.prefix = prefix;
        }

        @Override
        public OutputStream getOutputStream() throws IOException {
            return new FilterOutputStream(super.getOutputStream()) {
                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                    byte[] all = new byte[prefix.length + length];
                    System.arraycopy(prefix, 0, all, 0, prefix.length);
                    System.arraycopy(bytes, offset, all, prefix.length, length);
                    prefix = new byte[0];
                    out.write(all);
                }
            };
        }
    }
}
