package io.millrace.proxy.behaviour.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.ProxyHeaders;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What both ends of a connection agree on with TLS where this node relays bytes and speaks no protocol itself. */
@ExtendWith(CleanState.class)
class AlpnIT {
    private static final X509Bundle CERTIFICATE = Certificates.ecdsa("app.test");

    @TempDir
    private Path folder;

    private Certificates.PemFiles files;
    private String poolTls;

    @BeforeEach
    void write() {
        files = Certificates.write(folder, "app", CERTIFICATE);
        poolTls = "ca: " + Certificates.writeAuthority(folder, "ca", Certificates.authority())
                + ", server-name: app.test";
    }

    private String tls(String alpn, List<String> poolLines, String endpoint) {
        String keys = "tls: { alpn: %s, certificates: [ { certificate: %s, key: %s } ] }"
                .formatted(alpn, files.chain(), files.key());
        return Setup.listener("web", "tls", List.of(keys))
                + Setup.pool(poolLines, Setup.zone("a", "primary", endpoint));
    }

    private static String get(Http2Client client) throws Exception {
        try (client) {
            return client.get(1, "/").answer(1).body();
        }
    }

    @Test
    void aClientThatInsistsOnHttp2ReachesABackendThatSpeaksIt() throws Exception {
        try (Http2Backend backend = Http2Backend.start(call -> call.ok("over h2"));
                TestNode node = TestNode.start(tls("h2", List.of(), backend.address()));
                SSLSocket client = TlsClients.connect(node.web(), "app.test", "h2")) {
            assertThat(client.getApplicationProtocol()).isEqualTo("h2");
            assertThat(get(Http2Client.over(client))).isEqualTo("over h2");
        }
    }

    @Test
    void aClientThatOffersOthersAloneIsToldSo() throws Exception {
        try (Http2Backend backend = Http2Backend.start(call -> call.ok("over h2"));
                TestNode node = TestNode.start(tls("h2", List.of(), backend.address()))) {
            assertThatThrownBy(() -> TlsClients.connect(node.web(), "app.test", "http/1.1"))
                    .isInstanceOf(SSLException.class)
                    .hasMessageContaining("no_application_protocol");
            try (SSLSocket silent = TlsClients.connect(node.web(), "app.test")) {
                assertThat(get(Http2Client.over(silent))).isEqualTo("over h2");
            }
        }
    }

    /** The backend speaks HTTP/2 to those alone that offer it. */
    @Test
    void anEndpointIsOfferedWhatTheClientHasAgreedOn() throws Exception {
        List<String> pool = List.of("tls: { " + poolTls + ", alpn: h2 }");
        try (Http2Backend backend = Http2Backend.startTls(CERTIFICATE, call -> call.ok("over h2"));
                TestNode node = TestNode.start(tls("[ h2, http/1.1 ]", pool, backend.address()))) {
            assertThat(get(Http2Client.over(TlsClients.connect(node.web(), "app.test", "h2", "http/1.1"))))
                    .isEqualTo("over h2");
            assertThat(backend.http1Requests()).isEmpty();
            try (SSLSocket old = TlsClients.connect(node.web(), "app.test", "http/1.1")) {
                RawClient.over(old).exchange("GET /old HTTP/1.1\r\nHost: a\r\n\r\n");
            }
            assertThat(backend.http1Requests()).containsExactly("GET /old");
        }
    }

    @Test
    void aPoolSaysWhatIsSpokenByClientsInClearText() throws Exception {
        List<String> pool = List.of("tls: { " + poolTls + ", alpn: h2 }");
        try (Http2Backend backend = Http2Backend.startTls(CERTIFICATE, call -> call.ok("over h2"));
                TestNode node = TestNode.start(Setup.tcp(List.of(), pool, backend.address()))) {
            assertThat(get(Http2Client.connect(node.address("db")))).isEqualTo("over h2");
        }
    }

    @Test
    void aProxyHeaderTellsWhatTheClientHasAgreedOn() throws Exception {
        try (RecordingBackend backend = RecordingBackend.start(ProxyHeaders.behind(BackendScript.ok("told")));
                TestNode node =
                        TestNode.start(tls("[ h2, http/1.1 ]", List.of("proxy-protocol: v2"), backend.address()));
                SSLSocket client = TlsClients.connect(node.web(), "app.test", "http/1.1")) {
            assertThat(RawClient.over(client)
                            .exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                            .text())
                    .isEqualTo("told");
            assertThat(ProxyHeaders.of(backend.connection(0)).tlvs().alpn())
                    .asString()
                    .isEqualTo("http/1.1");
        }
    }
}
