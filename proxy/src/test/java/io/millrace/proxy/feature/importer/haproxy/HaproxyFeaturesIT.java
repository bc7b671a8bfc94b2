package io.millrace.proxy.feature.importer.haproxy;

import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.PeerComparison;
import io.millrace.proxy.feature.importer.PeerProgram;
import io.millrace.proxy.feature.importer.SampleRequest;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.tls.TlsFront;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** TLS, sticky cookies, the cache, limits, error pages and header patterns: HAProxy and the import pass the same checks. */
@Tag("import")
@ExtendWith(OwnNetwork.class)
final class HaproxyFeaturesIT {

    private static final String LISTEN = """
            defaults
            mode http
            timeout connect 1s
            timeout client 30s
            timeout server 30s
            retries 0
            listen web
            bind 127.0.0.1:8080
            """;
    private static final String STICKY = "|server a @A@ cookie one|server b @B@ cookie two";
    private static final String CACHE =
            "|http-request cache-use c|http-response cache-store c|cache c|total-max-size 1";

    private interface Checks {
        void run(PeerComparison site) throws Exception;
    }

    private static void onBoth(Path directory, String lines, Checks checks) throws Exception {
        try (PeerComparison site =
                new PeerComparison(PeerProgram.HAPROXY, directory, LISTEN + lines.replace('|', '\n') + "\n")) {
            Imports.valid(directory, site.result());
            Callable<Boolean> run = () -> {
                checks.run(site);
                return true;
            };
            site.withPeer(run);
            site.withMillrace(run);
        }
    }

    private static SampleRequest wanting(String path, String header) {
        return get(path).withHeader("Want-Header: " + header);
    }

    @Test
    void aBackendsChainIsVerifiedAndItsNameOnlyIfOneIsGiven(@TempDir Path directory) throws Exception {
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        Certificates.writeAuthority(directory, "other", Certificates.newAuthority("other"));
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> Answers.ok("ok", "")));
                TlsFront front = TlsFront.start(Certificates.ecdsa("app.test"), backend.address())) {
            String source = """
                    use_backend %[hdr(host)]
                    backend chain|SERVER/ca.pem
                    backend checked|option httpchk|SERVER/ca.pem check fall 1
                    backend named|SERVER/ca.pem verifyhost app.test
                    backend misnamed|SERVER/ca.pem verifyhost other.test
                    backend asked|SERVER/ca.pem sni str(other.test)
                    backend foreign|SERVER/other.pem
                    """.replace("SERVER", "server s " + front.address() + " ssl verify required ca-file @DIR@");
            onBoth(directory, source, site -> {
                for (String host : List.of("misnamed", "asked", "foreign", "chain", "named", "checked")) {
                    assertThat(site.observe(get("/").withHost(host)))
                            .as(host)
                            .containsEntry("status", host.matches("chain|named|checked") ? "200" : "503");
                }
            });
        }
    }

    @Test
    void aListenerHasItsVersionsNamesAndProtocols(@TempDir Path directory) throws Exception {
        Certificates.PemFiles files = Certificates.write(directory, "made", Certificates.ecdsa("site.test"));
        Files.writeString(
                directory.resolve("site.pem"), Files.readString(files.chain()) + Files.readString(files.key()));
        onBoth(directory, """
                bind 127.0.0.1:8443 ssl crt @DIR@/site.pem alpn h2,http/1.1 strict-sni
                bind 127.0.0.1:8444 ssl crt @DIR@/site.pem alpn http/1.1 ssl-min-ver TLSv1.3
                server a @A@
                """, site -> {
            assertThat(site.observe(get("/"))).containsEntry("status", "200");
            assertThat(handshake(8443, "site.test", "TLSv1.2")).isEqualTo("h2");
            assertThat(handshake(8443, "other.test", "TLSv1.3")).isEqualTo("refused");
            assertThat(handshake(8444, "other.test", "TLSv1.3")).isEqualTo("http/1.1");
            assertThat(handshake(8444, "site.test", "TLSv1.2")).isEqualTo("refused");
        });
    }

    private static String handshake(int port, String name, String version) throws IOException {
        try (SSLSocket socket = (SSLSocket)
                TlsClients.context().getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(name)));
            parameters.setProtocols(new String[] {version});
            parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
            socket.setSSLParameters(parameters);
            socket.setSoTimeout(RawClient.READ_MILLIS);
            socket.startHandshake();
            return socket.getApplicationProtocol();
        } catch (SSLException refused) {
            return "refused";
        }
    }

    @Test
    void anInsertedCookieKeepsItsValues(@TempDir Path directory) throws Exception {
        onBoth(directory, "cookie SRV insert indirect nocache" + STICKY, site -> {
            for (int i = 0; i < 4; i++) {
                assertThat(site.observe(get("/").withHeader("Cookie: SRV=two; x=1")))
                        .containsEntry("backend", "B")
                        .containsEntry("request cookie", "x=1")
                        .doesNotContainKeys("response set-cookie", "response cache-control");
                Map<String, String> first =
                        site.observe(wanting("/", "Cache-Control: max-age=9").withHeader("Cookie: SRV=gone"));
                assertThat(first.get("response set-cookie"))
                        .startsWith(first.get("backend").equals("A") ? "SRV=one;" : "SRV=two;");
                assertThat(first).containsEntry("response cache-control", "max-age=9, private");
            }
        });
    }

    @Test
    void theApplicationsCookieIsPrefixedRewrittenOrRead(@TempDir Path directory) throws Exception {
        record Mode(String option, String sent, String forwarded, String returned) {}
        for (Mode mode : List.of(
                new Mode("prefix", "two~1~2", "1~2", "two~9"),
                new Mode("rewrite", "two", "two", "two"),
                new Mode("", "two", "two", "9"))) {
            onBoth(directory, "cookie SID " + mode.option() + STICKY, site -> {
                for (int i = 0; i < 4; i++) {
                    assertThat(site.observe(wanting("/", "Set-Cookie: SID=9; Path=/")
                                    .withHeader("Want-Header: Set-Cookie: z=1")
                                    .withHeader("Cookie: x=1; SID=" + mode.sent() + "; y=2")))
                            .containsEntry("backend", "B")
                            .containsEntry("request cookie", "x=1; SID=" + mode.forwarded() + "; y=2")
                            .containsEntry("response set-cookie", "SID=" + mode.returned() + "; Path=/, z=1");
                }
            });
        }
    }

    /** HAProxy itself would store it. */
    @Test
    void aResponseWithAPrefixedCookieIsNotCached(@TempDir Path directory) throws Exception {
        SampleRequest login = wanting("/", "Cache-Control: public, max-age=600")
                .withHeader("Want-Header: Set-Cookie: SID=9")
                .withHeader("Cookie: SID=two~1~2");
        String source = LISTEN + ("cookie SID prefix" + STICKY + CACHE).replace('|', '\n');
        try (PeerComparison site = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
            assertThat(site.withMillrace(() -> List.of(site.observe(login), site.observe(login))))
                    .allSatisfy(seen -> assertThat(seen)
                            .containsEntry("request cookie", "SID=1~2")
                            .containsEntry("response set-cookie", "SID=two~9"));
        }
    }

    @Test
    void theCacheKeepsAResponseForMaxAgeAtMost(@TempDir Path directory) throws Exception {
        SampleRequest page = wanting("/", "Cache-Control: public, max-age=600");
        onBoth(directory, "server a @A@" + CACHE + "|max-age 2", site -> {
            Await.until("a hit", () -> !reachesBackend(site, page));
            assertThat(reachesBackend(site, page.withHeader("Authorization: Basic eDp5")))
                    .isTrue();
            Await.until("the response expires", () -> reachesBackend(site, page));
        });
    }

    private static boolean reachesBackend(PeerComparison site, SampleRequest request) {
        try {
            return site.observe(request).containsKey("backend");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void frontendsThatShareATableCountTogether(@TempDir Path directory) throws Exception {
        String limit =
                "|http-request track-sc0 src table t|http-request deny deny_status 429 if { sc_http_req_rate(0) gt 2 }|";
        onBoth(
                directory,
                "server a @A@" + limit + "listen other|bind 127.0.0.1:8081|server b @B@" + limit
                        + "backend t|stick-table type ip size 1k store http_req_rate(1h)",
                site -> {
                    assertThat(site.observe(get("/"))).containsEntry("status", "200");
                    assertThat(site.observe(get("/").to(8081))).containsEntry("status", "200");
                    assertThat(site.observe(get("/"))).containsEntry("status", "429");
                    assertThat(site.observe(get("/").from("127.0.0.2"))).containsEntry("status", "200");
                });
    }

    @Test
    void aClientGetsAsManyConnections(@TempDir Path directory) throws Exception {
        for (String rules : List.of(
                "TRACK|REJECT { sc0_conn_cur gt 2 }",
                "REJECT { src_conn_cur ge 2 }|TRACK",
                "TRACK|REJECT { src_conn_rate ge 3 }",
                "mode tcp|REJECT { src_conn_rate gt 1 }|TRACK")) {
            String source = "server a @A@|stick-table type ip size 1k store conn_cur,conn_rate(1h)"
                    + "|tcp-request connection accept if { src 127.0.0.1 }|"
                    + rules.replace("TRACK", "tcp-request connection track-sc0 src")
                            .replace("REJECT", "tcp-request connection reject if");
            onBoth(directory, source, site -> {
                assertThat(servedAtOnce("127.0.0.2", 4)).as(rules).isEqualTo(2);
                assertThat(servedAtOnce("127.0.0.3", 4)).as(rules).isEqualTo(2);
                assertThat(servedAtOnce("127.0.0.1", 4)).as(rules).isEqualTo(4);
            });
        }
    }

    private static int servedAtOnce(String from, int most) throws IOException {
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), PeerComparison.PORT, IpLiteral.parseOrNull(from), 0)) {
            RawClient.over(socket).send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
            return most == 0 || socket.getInputStream().read() < 0 ? 0 : 1 + servedAtOnce(from, most - 1);
        } catch (SocketException reset) {
            return 0;
        }
    }

    @Test
    void aHeaderIsAddedOnlyWhereItIsMissing(@TempDir Path directory) throws Exception {
        onBoth(
                directory,
                "server a @A@|acl has res.hdr_cnt(x-a) gt 0|http-response add-header X-A 1 if ! has { status 200 }",
                site -> {
                    assertThat(site.observe(get("/"))).containsEntry("response x-a", "1");
                    assertThat(site.observe(wanting("/", "X-A: 2"))).containsEntry("response x-a", "2");
                    assertThat(site.observe(get("/").withHeader("Want-Status: 404")))
                            .doesNotContainKey("response x-a");
                });
    }

    @Test
    void aRequestAboveAServersLimitTimesOutInTheQueue(@TempDir Path directory) throws Exception {
        try (ServerSocket silent = new ServerSocket(9001, 8, InetAddress.getLoopbackAddress())) {
            silent.setSoTimeout(RawClient.READ_MILLIS);
            onBoth(directory, "timeout queue 100ms|server a 127.0.0.1:9001 maxconn 1", site -> {
                try (RawClient first = RawClient.connect(
                                        new InetSocketAddress(InetAddress.getLoopbackAddress(), PeerComparison.PORT))
                                .send("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
                        RawClient backend = RawClient.over(silent.accept())) {
                    assertThat(site.observe(get("/"))).containsEntry("status", "503");
                    backend.send(Answers.ok("ok", ""));
                    assertThat(first.response().status()).isEqualTo(200);
                }
            });
        }
    }

    @Test
    void errorsHaveTheirPages(@TempDir Path directory) throws Exception {
        Files.writeString(
                directory.resolve("sorry.http"),
                "HTTP/1.0 503 Down\r\nConnection: close\r\nX-Backend: none\r\nContent-Type: text/x\r\n\r\nsorry");
        Files.writeString(directory.resolve("fine.http"), "HTTP/1.0 200 OK\nContent-Type: text/x\n\nfine");
        onBoth(directory, """
                errorfile 503 @DIR@/sorry.http
                http-error status 403 content-type text/x string no hdr X-Backend none
                http-request deny if { path /no }
                use_backend %[hdr(host)]
                backend down|server s 127.0.0.1:1
                backend moved|errorloc303 503 http://status.test/|server s 127.0.0.1:1
                backend own|errorfiles pages|server s 127.0.0.1:1
                backend up|http-response return status 200 errorfile @DIR@/fine.http if { status 404 }|server s @A@
                http-errors pages|errorfile 503 @DIR@/fine.http
                """, site -> {
            assertThat(site.observe(get("/").withHost("down")))
                    .containsEntry("status", "503")
                    .containsEntry("response content-type", "text/x")
                    .containsEntry("body", "sorry");
            assertThat(site.observe(get("/no"))).containsEntry("status", "403").containsEntry("body", "no");
            assertThat(site.observe(get("/").withHost("moved")))
                    .containsEntry("status", "303")
                    .containsEntry("response location", "http://status.test/");
            assertThat(site.observe(get("/").withHost("own")))
                    .containsEntry("status", "200")
                    .containsEntry("body", "fine");
            assertThat(site.observe(get("/").withHost("up").withHeader("Want-Status: 404")))
                    .containsEntry("body", "fine");
            assertThat(site.observe(get("/").withHost("up").withHeader("Want-Status: 503")))
                    .containsEntry("body", "A");
        });
    }

    @Test
    void headersAndPathsAreEditedByPattern(@TempDir Path directory) throws Exception {
        onBoth(directory, """
                http-request redirect prefix https://%[hdr(host),regsub(^www\\.,,i)] if { path /w }
                http-request del-header ^x-inner-.* -m reg
                http-request del-header -debug -m end
                http-request set-header X-Inner-Own 1
                http-request replace-value Host (.*):.* \\1
                http-request replace-header X-A b(.) $\\1-%[src]
                http-request set-uri %[url,regsub(^/api/,/,)] if METH_GET
                http-request set-path %[path,regsub(/old,/new)] if METH_PUT
                http-response replace-header Location ^http://inner/(.*) /\\1 if { res.hdr(location) -m found }
                http-response set-header Location %[res.hdr(location),regsub(n,ns)] if { res.hdr(location) -m found }
                http-response replace-header Location ^/in(.*) /out\\1
                http-response replace-header Set-Cookie (.*) "\\1; Secure"
                http-response set-header X-Never 1 if { path_beg / } or { hdr(x-a) -m found } or { hdr(server) -m found }
                server a @A@
                """, site -> {
            assertThat(site.observe(wanting("/api/x?q=1", "Location: http://inner/in")
                            .withHost("a.test:81")
                            .withHeader("Want-Header: Set-Cookie: a=1")
                            .withHeader("X-Inner-Role: root")
                            .withHeader("X-Debug: 1")
                            .withHeader("X-A: abcd")))
                    .doesNotContainKeys("request x-inner-role", "request x-debug", "response x-never")
                    .containsEntry("target", "/x?q=1")
                    .containsEntry("request x-inner-own", "1")
                    .containsEntry("request host", "a.test")
                    .containsEntry("request x-a", "$c-127.0.0.1")
                    .containsEntry("response location", "/outs")
                    .containsEntry("response set-cookie", "a=1; Secure");
            assertThat(site.observe(get("/w?q").withHost("www.a.test")))
                    .containsEntry("response location", "https://a.test/w?q");
            assertThat(site.observe(get("/a/old/old").withMethod("PUT"))).containsEntry("target", "/a/new/old");
        });
    }
}
