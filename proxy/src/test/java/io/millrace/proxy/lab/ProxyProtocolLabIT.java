package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.net.proxyprotocol.SslTlv;
import io.millrace.proxy.net.proxyprotocol.SslTlvs;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ProxyHeaders;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The PROXY protocol with the program it comes from on either side, and with curl. */
@Tag("traffic")
@Timeout(60)
@ExtendWith(CleanState.class)
final class ProxyProtocolLabIT {
    private static final String NODE = """
            node: { name: lab, workers: 2 }
            listeners:
              - name: web
                bind: "127.0.0.1:0"
                protocol: PROTOCOL
                pool: web
                LISTENER
            pools:
              - name: web
                POOL
                zones: [ { name: a, endpoints: [ "ENDPOINT" ] } ]
            """;
    private static final String ACCEPTING = "proxy-protocol: { from: [ 127.0.0.0/8 ] }";

    private static final String TELLING_OF_TLS =
            "send-proxy-v2-ssl proxy-v2-options cert-cn,ssl-cipher,cert-sig,cert-key,authority,crc32c,unique-id";

    private static final String SENDER = """
            global
                maxconn 200
            defaults
                mode MODE
                timeout connect 5s
                timeout client 20s
                timeout server 20s
            frontend front
                bind 127.0.0.1:PORT TLS
                unique-id-format conn-%[src]
                default_backend back
            backend back
                server one SERVER OPTIONS
            """;

    private static final String RECEIVER = """
            global
                maxconn 200
            defaults
                mode http
                timeout connect 5s
                timeout client 20s
                timeout server 20s
            frontend front
                bind 127.0.0.1:PORT accept-proxy
                http-request return status 200 content-type text/plain lf-string "%[src] %[dst] id=%[fc_pp_unique_id]"
            """;

    @TempDir
    private Path folder;

    @AutoClose
    private RecordingBackend backend;

    @BeforeEach
    void startBackend() throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request ->
                Answers.ok("for " + String.join(", ", request.fields().all("x-forwarded-for")))));
    }

    @ParameterizedTest
    @ValueSource(strings = {"send-proxy", "send-proxy-v2", "send-proxy-v2-ssl", "send-proxy-v2-ssl-cn", TELLING_OF_TLS})
    void millraceUnderstandsWhatHaproxySends(String options) throws Exception {
        for (String mode : new String[] {"http", "tcp"}) {
            try (LabNode millrace = LabNode.start(node("http", ACCEPTING, "", backend.address()));
                    Haproxy haproxy = sender(mode, millrace, options)) {
                assertThat(curl("--interface", "127.0.0.5", url(haproxy.port()), url(haproxy.port())))
                        .isEqualTo("for 127.0.0.5".repeat(2));
            }
        }
        assertThat(backend.complaints()).isEmpty();
    }

    @Test
    void haproxysChecksOfAListenerPass() throws Exception {
        try (LabNode millrace = LabNode.start(node("tcp", ACCEPTING, "", backend.address()));
                Haproxy haproxy = sender("tcp", millrace, "send-proxy-v2 check check-send-proxy inter 100ms fall 1")) {
            Await.until("twenty checks", () -> millrace.count("millrace.listener.connections.accepted") > 20);
            assertThat(curl(url(haproxy.port()))).isEqualTo("for ");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"v1", "v2"})
    void haproxyUnderstandsWhatMillraceSends(String version) throws Exception {
        String pool = "proxy-protocol: " + version
                + "\n    health-check: { type: http, path: /, interval: 100ms, timeout: 20s, rise: 1 }";
        try (Haproxy haproxy = new Haproxy(folder.resolve("receiver.cfg"), RECEIVER);
                LabNode http = LabNode.start(node("http", "", pool, haproxy.address()));
                LabNode tcp = LabNode.start(node("tcp", "", pool, haproxy.address()))) {
            for (LabNode millrace : new LabNode[] {http, tcp}) {
                assertThat(curl("--interface", "127.0.0.5", url(millrace.web().getPort())))
                        .isEqualTo("127.0.0.5 127.0.0.1 id=");
            }
        }
    }

    @Test
    void whatHaproxyToldGetsThroughMillraceToAnotherHaproxy() throws Exception {
        String options = "send-proxy-v2 proxy-v2-options unique-id,crc32c";
        try (Haproxy receiver = new Haproxy(folder.resolve("receiver.cfg"), RECEIVER);
                LabNode millrace = LabNode.start(node("tcp", ACCEPTING, "proxy-protocol: v2", receiver.address()));
                Haproxy front = sender("tcp", millrace, options)) {
            assertThat(curl("--interface", "127.0.0.5", url(front.port())))
                    .isEqualTo("127.0.0.5 127.0.0.1 id=conn-127.0.0.5");
        }
    }

    /** TLS of the client passes through HAProxy and ends here. */
    @ParameterizedTest
    @ValueSource(strings = {"https", "tls"})
    void theHeaderOfHaproxyComesBeforeTheClientsTls(String protocol) throws Exception {
        String listener = ACCEPTING + "\n    " + shop();
        try (LabNode millrace = LabNode.start(node(protocol, listener, "", backend.address()));
                Haproxy front = sender("tcp", millrace, "send-proxy-v2 check check-send-proxy inter 100ms")) {
            assertThat(curlShop(front.port())).isEqualTo(protocol.equals("https") ? "for 127.0.0.5" : "for ");
            assertThat(millrace.count("millrace.tls.handshakes")).isEqualTo(1);
        }
    }

    /** Its release has words for the authority alone of what is told of TLS. */
    @ParameterizedTest
    @ValueSource(strings = {"https", "tls"})
    void haproxyIsToldTheNameThatTheClientAskedFor(String protocol) throws Exception {
        String config = RECEIVER.replace("id=%[fc_pp_unique_id]", "for=%[fc_pp_authority]");
        try (Haproxy receiver = new Haproxy(folder.resolve("receiver.cfg"), config);
                LabNode millrace = LabNode.start(node(protocol, shop(), "proxy-protocol: v2", receiver.address()))) {
            assertThat(curlShop(millrace.web().getPort())).isEqualTo("127.0.0.5 127.0.0.1 for=shop.example");
        }
    }

    /** Words for a frontend of HAProxy. */
    private String endingTls() throws IOException {
        Certificates.PemFiles files = Certificates.write(folder, "front", Certificates.ecdsa("shop.example"));
        Path both = folder.resolve("both.pem");
        Files.writeString(both, Files.readString(files.chain()) + Files.readString(files.key()));
        return "ssl crt " + both;
    }

    private String shop() {
        Certificates.PemFiles files = Certificates.write(folder, "shop", Certificates.ecdsa("shop.example"));
        return "tls: { certificates: [ { certificate: " + files.chain() + ", key: " + files.key() + " } ] }";
    }

    private String curlShop(int port, String... options) throws Exception {
        String authority = Certificates.writeAuthority(folder, "authority", Certificates.authority())
                .toString();
        String name = "shop.example:" + port;
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of("--cacert", authority, "--connect-to", name + ":127.0.0.1:"));
        arguments.addAll(List.of("--interface", "127.0.0.5", "https://" + name));
        return curl(arguments.toArray(String[]::new));
    }

    /** What a proxy that ends TLS knows of it reaches the backend as it was told. */
    @Test
    void whatHaproxyKnowsOfTlsReachesTheBackend() throws Exception {
        backend.script(ProxyHeaders.behind(BackendScript.ok("told")));
        try (LabNode millrace = LabNode.start(node("tcp", ACCEPTING, "proxy-protocol: v2", backend.address()));
                Haproxy front = sender("tcp", millrace, TELLING_OF_TLS, endingTls() + " alpn http/1.1")) {
            assertThat(curlShop(front.port())).isEqualTo("told");
        }
        ProxyTlvs told = ProxyHeaders.of(backend.connection(0)).tlvs();
        assertThat(told.authority()).asString().isEqualTo("shop.example");
        assertThat(told.alpn()).asString().isEqualTo("http/1.1");
        assertThat(SslTlvs.textOrNull(told.ssl(), SslTlv.VERSION)).isEqualTo("TLSv1.3");
        assertThat(SslTlvs.textOrNull(told.ssl(), SslTlv.CIPHER)).startsWith("TLS_");
    }

    /** HTTP/2 may follow in clear text then, as the client has agreed on it with HAProxy. */
    @Test
    void backendsAreToldOfTheTlsThatEndsAtHaproxy() throws Exception {
        backend.script(BackendScript.http(
                request -> Answers.ok(String.join(", ", request.fields().all("x-forwarded-proto")))));
        String listener = ACCEPTING + "\n    http2: { enabled: on }";
        try (LabNode millrace = LabNode.start(node("http", listener, "", backend.address()));
                Haproxy front = sender("tcp", millrace, TELLING_OF_TLS, endingTls() + " alpn h2,http/1.1")) {
            assertThat(curlShop(front.port(), "--http1.1", "-w", "%{http_version}"))
                    .isEqualTo("https1.1");
            assertThat(curlShop(front.port(), "--http2", "-w", "%{http_version}"))
                    .isEqualTo("https2");
        }
    }

    @Test
    void curlSendsTheHeaderItself() throws Exception {
        try (LabNode millrace = LabNode.start(node("http", ACCEPTING, "", backend.address()))) {
            String url = url(millrace.web().getPort());
            assertThat(curl("--haproxy-protocol", "--interface", "127.0.0.5", url, url))
                    .isEqualTo("for 127.0.0.5".repeat(2));
            ClientRun without = run(url);
            assertThat(without.exit()).as(without.toString()).isNotZero();
        }
    }

    @Test
    void curlSendsTheHeaderBeforeTlsAndBeforeHttp2() throws Exception {
        try (LabNode millrace = LabNode.start(node("https", ACCEPTING + "\n    " + shop(), "", backend.address()))) {
            for (String version : new String[] {"--http1.1", "--http2"}) {
                String expected = "for 127.0.0.5" + (version.equals("--http2") ? "2" : "1.1");
                int port = millrace.web().getPort();
                assertThat(curlShop(port, version, "--haproxy-protocol", "-w", "%{http_version}"))
                        .isEqualTo(expected);
            }
        }
        try (LabNode millrace =
                LabNode.start(node("http", ACCEPTING + "\n    http2: { enabled: on }", "", backend.address()))) {
            String url = url(millrace.web().getPort());
            assertThat(curl("--http2-prior-knowledge", "--haproxy-protocol", "--interface", "127.0.0.5", url))
                    .isEqualTo("for 127.0.0.5");
        }
    }

    /** Each request has a connection of its own here too: the header is of its client. */
    @Test
    void haproxyUnderstandsTheHeaderBeforeHttp2() throws Exception {
        String pool = "proxy-protocol: v2\n    upstream-protocol: h2";
        String config = RECEIVER.replace("accept-proxy", "accept-proxy proto h2");
        try (Haproxy haproxy = new Haproxy(folder.resolve("receiver.cfg"), config);
                LabNode millrace = LabNode.start(node("http", "", pool, haproxy.address()))) {
            String url = url(millrace.web().getPort());
            assertThat(curl("--interface", "127.0.0.5", url, url)).isEqualTo("127.0.0.5 127.0.0.1 id=".repeat(2));
            assertThat(curl("--interface", "127.0.0.6", url)).isEqualTo("127.0.0.6 127.0.0.1 id=");
            assertThat(millrace.count("millrace.endpoint.connects")).isEqualTo(3);
        }
    }

    private static String node(String protocol, String listener, String pool, String endpoint) {
        return NODE.replace("PROTOCOL", protocol)
                .replace("LISTENER", listener)
                .replace("POOL", pool)
                .replace("ENDPOINT", endpoint);
    }

    private Haproxy sender(String mode, LabNode millrace, String options) throws Exception {
        return sender(mode, millrace, options, "");
    }

    private Haproxy sender(String mode, LabNode millrace, String options, String tls) throws Exception {
        String server = "127.0.0.1:" + millrace.web().getPort();
        return new Haproxy(
                folder.resolve("sender.cfg"),
                SENDER.replace("MODE", mode)
                        .replace("SERVER", server)
                        .replace("OPTIONS", options)
                        .replace("TLS", tls));
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port + "/";
    }

    private static String curl(String... arguments) throws Exception {
        ClientRun run = run(arguments);
        assertThat(run.exit()).as(run.toString()).isZero();
        return run.text();
    }

    private static ClientRun run(String... arguments) throws Exception {
        String[] command = new String[5 + arguments.length];
        System.arraycopy(new String[] {Programs.curl(), "-q", "-sS", "--noproxy", "*"}, 0, command, 0, 5);
        System.arraycopy(arguments, 0, command, 5, arguments.length);
        return ClientRun.of(new byte[0], command);
    }
}
