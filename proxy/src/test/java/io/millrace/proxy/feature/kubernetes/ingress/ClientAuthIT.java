package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.feature.kubernetes.Manifests;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The {@code auth-tls-*} annotations, with real handshakes. */
@ExtendWith(CleanState.class)
class ClientAuthIT extends IngressFixture {
    private static final String ON = "auth-tls-secret=ca";
    private static final String ECHO = "Prefix / echo";
    private static final X509Bundle ROOT = Certificates.newAuthority("root");
    private static final X509Bundle TEAM = Certificates.intermediate(ROOT, "team");
    private static final X509Bundle OTHER = Certificates.newAuthority("other");
    private static final X509Bundle ANN = Certificates.client(ROOT, "CN=ann");
    private static final Map<String, X509Bundle> CLIENTS = Map.of(
            "ann", ANN,
            "ben", Certificates.client(TEAM, "CN=ben"),
            "deep", Certificates.client(Certificates.intermediate(TEAM, "unit"), "CN=deep"),
            "eve", Certificates.client(OTHER, "CN=eve"),
            "forged", Certificates.client(Certificates.newAuthority("root"), "CN=ann"),
            "server", Certificates.server(ROOT, Algorithm.ecp256, "s.test"),
            "old",
                    Certificates.client(
                            ROOT, "CN=old", b -> b.notAfter(Instant.now().minusSeconds(3600))));

    @TempDir
    private Path directory;

    private int webPort;
    private int securePort;

    private void serve(String listenerKeys, String... manifests) throws Exception {
        service(
                "echo",
                BackendScript.http(request -> Answers.ok(Stream.of(
                                "ssl-client-verify", "ssl-client-subject-dn", "ssl-client-issuer-dn", "ssl-client-cert")
                        .flatMap(name -> request.fields().all(name).stream())
                        .collect(Collectors.joining(" ", "echo ", ""))
                        .strip())));
        api.apply(
                Manifests.secret("site", Certificates.ecdsa("a.test", "b.test", "open.test")),
                ca(ROOT.getCertificatePEM(), ""),
                ingress("open", "open.test", "", ECHO));
        api.apply(manifests);
        node = TestNode.start("""
                listeners:
                  - { name: web, bind: "127.0.0.1:%d", protocol: http }
                  - { name: secure, bind: "127.0.0.1:%d", protocol: https, %s }
                kubernetes: { server: "%s", ingress: { listeners: [ web, secure ], default-certificate: shop/site } }
                """.formatted(webPort, securePort, listenerKeys, api.url()));
    }

    private static String ca(String certificates, String crls) {
        return Manifests.object(
                "Secret",
                "ca",
                "data: { ca.crt: '%s', ca.crl: '%s' }"
                        .formatted(Manifests.base64(certificates), Manifests.base64(crls)));
    }

    private String crl(X509Bundle issuer, X509Bundle... revoked) throws IOException {
        Instant end = Instant.now().plus(Duration.ofDays(1));
        return Files.readString(RevocationLists.write(directory.resolve("crl"), issuer, end, revoked));
    }

    private RawClient connect(String client, String serverName) throws IOException {
        return RawClient.over(TlsClients.connectAs(CLIENTS.get(client), node.address("secure"), serverName));
    }

    private static WireResponse send(RawClient connection, String url, String headers) throws IOException {
        int slash = url.indexOf('/');
        return connection.exchange("GET %s HTTP/1.1\r\nHost: %s\r\n%s\r\n"
                .formatted(url.substring(slash), url.substring(0, slash), headers));
    }

    /** The request also has forged headers. */
    private static String outcome(RawClient connection, String url) throws IOException {
        WireResponse response = send(
                connection,
                url,
                "SSL-Client-Verify: forged\r\nssl-client-cert: forged\r\nConnection: ssl-client-subject-dn\r\n");
        return response.status() == 200
                ? response.text()
                : (response.status() + " " + String.join("", response.fields().all("Location"))).strip();
    }

    private String outcome(String client, String url) {
        try (RawClient connection = connect(client, url.replaceFirst("/.*", ""))) {
            return outcome(connection, url);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each line is {@code CLIENT URL -> RESULT}. */
    private void expectOverTls(String table) {
        assertThat(table.lines()
                        .map(line -> line.split(" ", 3))
                        .map(words -> words[0] + " " + words[1] + " -> " + outcome(words[0], words[1])))
                .containsExactlyElementsOf(table.lines().toList());
    }

    private void await(String client, String url, String expected) {
        Await.until(expected, () -> outcome(client, url).startsWith(expected));
    }

    @Test
    void eachModeAdmitsItsClientsAndDescribesThem() throws Exception {
        serve(
                "forwarded: { trusted-proxies: 127.0.0.1 }",
                ingress("on", "on.test", ON, ECHO),
                ingress("off", "off.test", ON + "; auth-tls-verify-client=off", ECHO),
                ingress("opt", "opt.test", ON + "; auth-tls-verify-client=optional; auth-tls-verify-depth=2", ECHO),
                ingress("any", "any.test", ON + "; auth-tls-verify-client=optional_no_ca", ECHO),
                ingress(
                        "cn",
                        "cn.test",
                        ON + "; auth-tls-match-cn=CN=(ben|x)$; auth-tls-error-page=https://e.test/",
                        ECHO),
                ingress("pem", "pem.test", ON + "; auth-tls-pass-certificate-to-upstream=true", ECHO));
        expectOverTls("""
                ann on.test/ -> echo SUCCESS CN=ann CN=root
                ben on.test/ -> echo SUCCESS CN=ben CN=team
                nobody on.test/ -> 400
                deep on.test/ -> 400
                eve on.test/ -> 400
                forged on.test/ -> 400
                server on.test/ -> 400
                old on.test/ -> 400
                ann off.test/ -> echo
                ann open.test/ -> echo
                nobody opt.test/ -> echo NONE
                deep opt.test/ -> echo SUCCESS CN=deep CN=unit
                eve opt.test/ -> 400
                eve any.test/ -> echo FAILED:unable to verify the first certificate CN=eve CN=other
                deep any.test/ -> echo FAILED:unable to verify the first certificate CN=deep CN=unit
                old any.test/ -> 400
                ben cn.test/ -> echo SUCCESS CN=ben CN=team
                ann cn.test/ -> 403
                nobody cn.test/ -> 302 https://e.test/
                """);
        expect("""
                on.test/ -> 400
                opt.test/ -> echo NONE
                """);
        String escaped = outcome("ann", "pem.test/").replaceFirst(".* ", "");
        assertThat(URLDecoder.decode(escaped, StandardCharsets.US_ASCII).replaceAll("[\r\n]", ""))
                .isEqualTo(ANN.getCertificatePEM().replaceAll("[\r\n]", ""));
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void theOldestRuleCoversItsHostAndNoOther() throws Exception {
        service("cm-acme-http-solver-a", BackendScript.http(request -> Answers.ok("token")));
        serve(
                "",
                ingress("a0", "a.test", "", "Prefix /sibling echo"),
                ingress("a1", "a.test", ON + "; server-alias=b.test", "Prefix /api echo"),
                ingress("a2", "a.test", ON + "; auth-tls-verify-client=optional", "Prefix /weaker echo"),
                ingress("a3", "a.test", ON + "; auth-tls-match-cn=CN=ben", "Prefix /stricter echo"),
                ingress("a4", "a.test", "canary=true; canary-weight=100", "Prefix /api b"),
                ingress("a5", "a.test", "", "Exact /.well-known/acme-challenge/t cm-acme-http-solver-a"),
                ingress("other/late", "a.test", "", "Prefix / c"),
                ingress("wild", "*.w.test", ON, ECHO),
                ingress("www", "www.w.test", "", ECHO),
                ingress("zone", "z.test", ON + "; from-to-www-redirect=true", ECHO));
        expectOverTls("""
                nobody a.test/sibling -> 400
                nobody a.test/weaker -> 400
                ann a.test/weaker -> echo SUCCESS CN=ann CN=root
                ben a.test/stricter -> 503
                nobody a.test/api -> 400
                ann a.test/api -> b /api
                nobody a.test/rest -> 400
                ann a.test/rest -> 404
                nobody b.test/sibling -> 400
                ann b.test/sibling -> echo SUCCESS CN=ann CN=root
                nobody x.w.test/ -> 400
                ann x.w.test/ -> echo SUCCESS CN=ann CN=root
                ann www.w.test/ -> echo
                nobody www.z.test/ -> 308 https://z.test/
                """);
        expect("a.test/.well-known/acme-challenge/t -> token");
        try (SSLSocket socket = TlsClients.connectAs(ANN, node.address("secure"), "www.w.test")) {
            assertThat(socket.getSession().getLocalCertificates()).isNull();
        }
    }

    @Test
    @Tag("kubernetes")
    @ExpectedLog("kubernetes: ")
    void gatewayRoutesGetTheRuleOfTheirHost() throws Exception {
        service("cm-acme-http-solver-a", BackendScript.http(request -> Answers.ok("token")));
        webPort = ReservedPort.next();
        securePort = ReservedPort.next();
        serve("", ingress("a", "a.test", ON, ECHO), ingress("wild", "*.w.test", ON, ECHO));
        api.apply(
                Manifests.CLASS,
                Manifests.gateway("edge", """
                        { name: web, port: %d, protocol: HTTP },
                        { name: secure, port: %d, protocol: HTTPS, tls: { certificateRefs: [ { name: site } ] } }
                        """.formatted(webPort, securePort)),
                Manifests.httpRoute("solver", "a.test", """
                        { matches: [ { path: { type: Exact, value: /.well-known/acme-challenge/t } } ],
                          backendRefs: [ { name: cm-acme-http-solver-a, port: 80 } ] }"""),
                Manifests.httpRoute("app", "a.test, x.w.test, open.test", """
                        { matches: [ { path: { value: /app } } ], backendRefs: [ { name: b, port: 80 } ] },
                        { matches: [ { path: { value: /old } } ],
                          filters: [ { type: RequestRedirect, requestRedirect: { scheme: https } } ] }"""));
        await("nobody", "open.test/app", "b /app");
        expectOverTls("""
                nobody a.test/app -> 400
                eve a.test/app -> 400
                ann a.test/app -> b /app
                nobody x.w.test/app -> 400
                ann x.w.test/app -> b /app
                ann x.w.test/ -> echo SUCCESS CN=ann CN=root
                """);
        expect("""
                a.test/app -> 400
                a.test/old -> 302 https://a.test/old
                a.test/.well-known/acme-challenge/t -> token
                """);

        api.apply(ca("none", ""));
        await("ann", "a.test/app", "503");
        expect("""
                x.w.test/app -> 503
                open.test/app -> b /app
                a.test/.well-known/acme-challenge/t -> token
                """);
    }

    @Test
    @Tag("kubernetes")
    void aCertificateWithoutItsKeyOrWithTooLongAChainFailsTheHandshake() throws Exception {
        serve("", ingress("a", "a.test", ON + "; auth-tls-verify-client=optional_no_ca", ECHO));
        X509Certificate[] tooLong = new X509Certificate[100];
        Arrays.fill(tooLong, ANN.getCertificate());
        for (X509Bundle client : List.of(
                X509Bundle.fromCertificatePath(ANN.getCertificatePath(), ROOT.getCertificate(), OTHER.getKeyPair()),
                X509Bundle.fromCertificatePath(tooLong, ROOT.getCertificate(), ANN.getKeyPair()))) {
            assertThatThrownBy(() -> {
                        try (SSLSocket socket = TlsClients.connectAs(client, node.address("secure"), "a.test")) {
                            send(RawClient.over(socket), "a.test/", "");
                        }
                    })
                    .isInstanceOf(IOException.class);
        }
        expectOverTls("ann a.test/ -> echo SUCCESS CN=ann CN=root");
    }

    @Test
    @Tag("kubernetes")
    void aConnectionForAnotherNameOrOverQuicIsMisdirected() throws Exception {
        serve("http3: on", ingress("a", "a.test", ON, ECHO), ingress("b", "b.test", ON, ECHO));
        for (String serverName : new String[] {"open.test", "b.test", null}) {
            try (RawClient connection = connect("ann", serverName)) {
                assertThat(outcome(connection, "a.test/")).isEqualTo("421");
                assertThat(send(connection, "open.test/", "").status()).isEqualTo(200);
            }
        }
        try (RawClient connection = connect("ann", "a.test")) {
            WireResponse response = send(connection, "A.test.:443/", "");
            assertThat(response.text()).startsWith("echo SUCCESS");
            assertThat(response.fields().has("Alt-Svc")).isFalse();
        }
        try (Http3Client client = Http3Client.connect(node.address("secure"), "open.test", ANN)) {
            Http3Client.Call call =
                    client.open().headers(":method", "GET", ":scheme", "https", ":authority", "a.test", ":path", "/");
            assertThat(call.end().reply().status()).isEqualTo("421");
        }
        assertThatThrownBy(() -> Http3Client.connect(node.address("secure"), "a.test", ANN))
                .isInstanceOf(IOException.class);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void openConnectionsAndSessionsFollowEachChange() throws Exception {
        serve("", ingress("a", "a.test", "", ECHO));
        SSLContext withSession = TlsClients.context(ANN.toKeyManagerFactory().getKeyManagers());
        try (RawClient early = resume(withSession)) {
            assertThat(send(early, "a.test/", "").text()).isEqualTo("echo");
            api.apply(ingress("a", "a.test", ON, ECHO));
            await("ann", "a.test/", "echo SUCCESS");
            assertRefusedAndClosed(early, 421);
        }
        try (RawClient ann = resume(withSession);
                RawClient ben = connect("ben", "a.test")) {
            assertThat(outcome(ann, "a.test/")).startsWith("echo SUCCESS");
            assertThat(outcome(ben, "a.test/")).startsWith("echo SUCCESS");

            api.apply(ca(ROOT.getCertificatePEM() + TEAM.getCertificatePEM(), crl(ROOT, TEAM) + crl(TEAM)));
            await("ben", "a.test/", "400");
            assertRefusedAndClosed(ben, 400);
            assertThat(outcome(ann, "a.test/")).startsWith("echo SUCCESS");

            api.apply(ca("none", ""));
            await("ann", "a.test/", "503");
            assertThat(outcome(ann, "a.test/")).isEqualTo("503");

            api.apply(ca(OTHER.getCertificatePEM(), ""));
            await("eve", "a.test/", "echo SUCCESS");
            assertRefusedAndClosed(ann, 400);
        }
        try (RawClient again = resume(withSession)) {
            assertRefusedAndClosed(again, 400);
        }
    }

    @Test
    @Tag("kubernetes")
    void aLoginServiceGetsTheHeadersAndACacheSharesOnlyPublicResponsesAmongAdmittedClients() throws Exception {
        service(
                "sso",
                BackendScript.http(request ->
                        "HTTP/1.1 200 OK\r\nCache-Control: max-age=60\r\nContent-Length: 6\r\nX-User: %1$s\r\n\r\n%1$s"
                                .formatted(request.fields().one("ssl-client-subject-dn"))));
        service(
                "assets",
                BackendScript.http(
                        request -> "HTTP/1.1 200 OK\r\nCache-Control: public, max-age=60\r\nContent-Length: 6\r\n\r\n"
                                + request.fields().one("ssl-client-subject-dn")));
        serve(
                "cache: on",
                ingress("c", "c.test", ON, "Prefix / assets"),
                ingress(
                        "a",
                        "a.test",
                        ON + "; auth-url=http://sso.shop.svc/; auth-response-headers=X-User",
                        "Prefix / a"),
                ingress("b", "b.test", ON, "Prefix / sso"));
        expectOverTls("""
                ann a.test/ -> a /CN=ann
                ann b.test/ -> CN=ann
                ben b.test/ -> CN=ben
                nobody b.test/ -> 400
                ann c.test/ -> CN=ann
                ben c.test/ -> CN=ann
                eve c.test/ -> 400
                nobody c.test/ -> 400
                """);
    }

    @Test
    @Tag("kubernetes")
    void theListenersOwnClientAuthAppliesAsWell() throws Exception {
        Path both =
                Files.writeString(directory.resolve("ca.pem"), ROOT.getCertificatePEM() + OTHER.getCertificatePEM());
        serve("tls: { client-auth: { mode: optional, ca: " + both + " } }", ingress("a", "a.test", ON, ECHO));
        expectOverTls("""
                ann a.test/ -> echo SUCCESS CN=ann CN=root
                eve a.test/ -> 400
                nobody a.test/ -> 400
                eve open.test/ -> echo
                """);
    }

    private RawClient resume(SSLContext context) throws IOException {
        InetSocketAddress address = node.address("secure");
        Socket plain = new Socket(address.getAddress(), address.getPort());
        return RawClient.over(TlsClients.secure(context, plain, "a.test"));
    }

    private static void assertRefusedAndClosed(RawClient connection, int status) throws IOException {
        WireResponse response = send(connection, "a.test/", "");
        assertThat(response.status()).isEqualTo(status);
        assertThat(response.closes()).isTrue();
    }
}
