package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.node.NodeStartException;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Locale;
import javax.net.ssl.KeyManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Who may ask, where a token or a certificate is asked for. */
@ExtendWith(CleanState.class)
class AccessIT {

    private static final String ALICE = "0123456789abcdef0123456789abcdef";
    private static final String BOB = "fedcba9876543210fedcba9876543210";
    private static final String REST = """
            listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
            pools: [ { name: app, zones: [ { name: a, endpoints: [ 127.0.0.1:9 ] } ] } ]
            """;

    @TempDir
    private Path folder;

    private void writeTokens(String text) throws IOException {
        write("tokens", text);
    }

    private void write(String file, String text) throws IOException {
        Path tokens = folder.resolve(file);
        Files.writeString(tokens, text);
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-------"));
    }

    private static String status(String authorization) {
        String field = authorization == null ? "" : "Authorization: " + authorization + "\r\n";
        return "GET /status HTTP/1.1\r\nHost: lb-1.example.com\r\n" + field + "\r\n";
    }

    @Test
    void whoHasATokenMayAskAndOthersLearnNothing() throws Exception {
        writeTokens("# people\nalice " + ALICE + "\nbob\t" + BOB + "\n");
        try (AdminNode node = AdminNode.start(folder, "admin: { bind: 0.0.0.0:0, token-file: tokens }\n" + REST)) {
            assertThat(node.exchange(status("Bearer " + ALICE)).status()).isEqualTo(200);
            assertThat(node.exchange(status("bearer  " + BOB)).status()).isEqualTo(200);
            for (String wrong : new String[] {null, "Bearer", "Bearer " + ALICE + "0", "Basic " + ALICE, ALICE}) {
                WireResponse response = node.exchange(status(wrong));
                assertThat(response.status()).as(wrong).isEqualTo(401);
                assertThat(response.fields().all("www-authenticate")).containsExactly("Bearer");
            }
            assertThat(node.get("/nothing").status()).isEqualTo(401);
            assertThat(node.get("/health").status()).isEqualTo(200);
            assertThat(node.get("/ready").status()).isEqualTo(200);

            writeTokens("carol " + BOB + "\n");
            node.reloads().reload();
            assertThat(node.exchange(status("Bearer " + ALICE)).status()).isEqualTo(401);
            assertThat(node.exchange(status("Bearer " + BOB)).status()).isEqualTo(200);
        }
    }

    @Test
    void whoseTokenIsTakenAwayHearsNoMoreEvents() throws Exception {
        writeTokens("alice " + ALICE + "\nbob " + BOB + "\n");
        try (AdminNode node = AdminNode.start(folder, "admin: { bind: 127.0.0.1:0, token-file: tokens }\n" + REST);
                EventReader alice = EventReader.open(node, "/events", "Authorization: Bearer " + ALICE + "\r\n");
                EventReader bob = EventReader.open(node, "/events", "Authorization: Bearer " + BOB + "\r\n")) {
            writeTokens("alice " + BOB + "\n");
            assertThat(node.reloads().reload().problems()).isEmpty();
            assertThatThrownBy(() -> alice.await(event -> false)).hasMessage("the stream ended");
            node.edit("admin: { bind: 127.0.0.1:0, token-file: tokens }\n"
                    + REST.replace("127.0.0.1:9 ", "{ address: 127.0.0.1:9, weight: 2 } "));
            assertThat(node.reloads().reload().problems()).isEmpty();
            assertThat(bob.await(event -> true).at("/after").asString()).isEqualTo("READY weight 2");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', 0 tokens (expected: 1 to 100)",
        "0123456789abcdef0123456789abcdef, 'line 1 (expected: a name, a space and a token)'",
        "alice secret, 'line 1: a token of 6 characters (expected: 32 to 1024, as from: openssl rand -hex 32)'",
    })
    void aFileWithoutGoodTokensIsToldOfWithoutShowingThem(String text, String problem) throws Exception {
        writeTokens(text);
        assertThatThrownBy(() -> AdminNode.start(folder, "admin: { token-file: tokens }\n" + REST))
                .isInstanceOf(NodeStartException.class)
                .hasMessageStartingWith(folder.resolve("lb.yaml") + ":2:22: admin.token-file: ")
                .hasMessageEndingWith(problem);
    }

    private AdminNode withAliceAndReaderBob() throws Exception {
        writeTokens("alice " + ALICE);
        write("readers", "bob " + BOB);
        return AdminNode.start(
                folder, "admin: { bind: 127.0.0.1:0, token-file: tokens, read-token-file: readers }\n" + REST);
    }

    private static String request(String method, String path, String token) {
        return method + " " + path + " HTTP/1.1\r\nHost: lb\r\nAuthorization: Bearer " + token
                + "\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}";
    }

    @Test
    void aReaderIsRefusedEveryRouteButTheReports() throws Exception {
        try (AdminNode node = withAliceAndReaderBob();
                EventReader events = EventReader.open(node, "/events", "Authorization: Bearer " + BOB + "\r\n")) {
            JsonNode paths = AdminNode.json(node.exchange(request("GET", "/openapi.json", BOB)))
                    .get("paths");
            assertThat(paths.propertyNames()).contains("/tap", "/reload/preview", "/config", "/metrics");
            int refused = 0;
            for (var path : paths.properties()) {
                for (String method : path.getValue().propertyNames()) {
                    // An unknown value of a parameter spares the wait of a route that measures.
                    String target = path.getKey().replaceAll("[{}]", "")
                            + (path.getKey().equals("/clients") ? "?by=nothing" : "");
                    int status = node.exchange(request(method.toUpperCase(Locale.ROOT), target, BOB))
                            .status();
                    if (method.equals("get") && !target.equals("/config")) {
                        assertThat(status).as(target).isIn(200, 400, 404);
                    } else {
                        assertThat(status).as(method + " " + target).isEqualTo(403);
                        refused++;
                    }
                }
            }
            assertThat(node.exchange(request("GET", "/metrics", BOB)).text())
                    .containsPattern("millrace_admin_denied_total " + refused + "\\b");
            assertThat(events.await(event -> true).toString()).contains("READER_DENIED", ", by bob from 127.0.0.1");
            assertThat(node.exchange(request("GET", "/events", BOB)).text()).containsOnlyOnce("\"read-only\"");
            assertThat(node.exchange(request("GET", "/whoami", BOB)).text())
                    .isEqualToIgnoringWhitespace("{\"name\":\"bob\",\"readOnly\":true}");
            assertThat(node.exchange(request("GET", "/whoami", ALICE)).text())
                    .isEqualToIgnoringWhitespace("{\"name\":\"alice\",\"readOnly\":false}");
            assertThat(node.exchange(request("GET", "/config", ALICE)).status()).isEqualTo(200);
        }
    }

    @Test
    @ExpectedLog({"reload refused", "s3cret"})
    void aReaderSeesWhereAReloadFailedButNotTheText() throws Exception {
        try (AdminNode node = withAliceAndReaderBob()) {
            node.edit(REST.replace("pool: app", "pool: app, request-headers: { set: 'Key: \"s3cret\"' }"));
            assertThat(node.reloads().reload().problems()).isNotEmpty();

            assertThat(node.exchange(request("GET", "/status", ALICE)).text()).contains("s3cret");
            assertThat(node.exchange(request("GET", "/status", BOB)).text())
                    .contains("request-headers.set: wrong type", "(expected: header names")
                    .doesNotContain("s3cret");
        }
    }

    @Test
    void aDemotedTokenLosesItsTapAndKeepsItsEvents() throws Exception {
        try (AdminNode node = withAliceAndReaderBob();
                EventReader events = EventReader.open(node, "/events", "Authorization: Bearer " + ALICE + "\r\n");
                RawClient tap = node.connect()) {
            tap.send(request("POST", "/tap", ALICE));
            assertThat(tap.reader().responseHead().status()).isEqualTo(200);

            writeTokens("bob " + BOB);
            write("readers", "alice " + ALICE);
            assertThat(node.reloads().reload().problems()).isEmpty();

            assertThat(new String(tap.reader().stream().readAllBytes(), StandardCharsets.UTF_8))
                    .contains("\"ended\":\"access\"");
            assertThat(node.exchange(request("POST", "/log-level", ALICE)).text())
                    .contains("the token of alice is read-only");
            node.edit("admin: { bind: 127.0.0.1:0, token-file: tokens, read-token-file: readers }\n"
                    + REST.replace("127.0.0.1:9 ", "{ address: 127.0.0.1:9, weight: 2 } "));
            assertThat(node.exchange(request("POST", "/reload", BOB)).status()).isEqualTo(200);
            events.await(event -> event.at("/after").asString().equals("READY weight 2"));
        }
    }

    @Test
    void aTokenInBothFilesIsRefusedWithoutShowingIt() throws Exception {
        writeTokens("alice " + ALICE);
        write("readers", "alice " + BOB + "\nprometheus " + ALICE);
        assertThatThrownBy(() ->
                        AdminNode.start(folder, "admin: { token-file: tokens, read-token-file: readers }\n" + REST))
                .hasMessageContaining("the token of prometheus is also that of alice")
                .hasMessageNotContaining("the token of alice")
                .hasMessageNotContaining(ALICE);
    }

    @Test
    void readTokensAloneAdmitNobodyElse() throws Exception {
        write("readers", "bob " + BOB);
        String file = "admin: { bind: 0.0.0.0:0, read-token-file: readers }\n" + REST;
        try (AdminNode node = AdminNode.start(folder, file)) {
            assertThat(node.exchange(status("Bearer " + BOB)).status()).isEqualTo(200);
            assertThat(node.get("/status").status()).isEqualTo(401);
            assertThat(node.post("/reload", "{}").status()).isEqualTo(401);
            assertThat(((ConfigReader.Valid) ConfigReader.readFile(folder.resolve("lb.yaml"))).warnings())
                    .singleElement()
                    .asString()
                    .contains("nobody can make changes");
        }
    }

    @Test
    void aReaderNeedsNoCertificateAndGainsNothingByOne() throws Exception {
        write("readers", "bob " + BOB);
        Certificates.write(folder, "lb", Certificates.ecdsa("lb-1.example.com"));
        X509Bundle operators = Certificates.newAuthority("operators");
        Certificates.writeAuthority(folder, "ca", operators);
        KeyManager[] keys =
                Certificates.client(operators, "CN=ann").toKeyManagerFactory().getKeyManagers();
        String admin = "admin: { bind: 127.0.0.1:0, read-token-file: readers,"
                + " tls: { certificate: lb.pem, key: lb.key, client-ca: ca.pem } }\n";
        try (AdminNode node = AdminNode.start(folder, admin + REST);
                RawClient ann = connect(node, keys)) {
            assertThat(overTls(node, "Bearer " + BOB).status()).isEqualTo(200);
            assertThat(ann.exchange(request("GET", "/config", "none")).status()).isEqualTo(200);
            assertThat(ann.exchange(request("GET", "/config", BOB)).status()).isEqualTo(403);
        }
    }

    @Test
    void aCertificateIsAsGoodAsAToken() throws Exception {
        writeTokens("alice " + ALICE + "\n");
        Certificates.write(folder, "lb", Certificates.ecdsa("lb-1.example.com"));
        X509Bundle operators = Certificates.newAuthority("operators");
        Certificates.writeAuthority(folder, "ca", operators);
        String admin =
                "admin: { bind: 127.0.0.1:0, token-file: tokens, tls: { certificate: lb.pem, key: lb.key, client-ca: ca.pem } }\n";
        try (AdminNode node = AdminNode.start(folder, admin + REST)) {
            assertThat(overTls(node, null).status()).isEqualTo(401);
            assertThat(overTls(node, "Bearer " + ALICE).status()).isEqualTo(200);
            KeyManager[] keys = Certificates.client(operators, "CN=bob")
                    .toKeyManagerFactory()
                    .getKeyManagers();
            assertThat(overTls(node, null, keys).status()).isEqualTo(200);
            try (RawClient bob = connect(node, keys)) {
                assertThat(bob.exchange(status(null)).status()).isEqualTo(200);
                node.edit(admin.replace(", client-ca: ca.pem", "") + REST);
                assertThat(node.reloads().reload().problems()).isEmpty();
                assertThatThrownBy(() -> bob.exchange(status(null))).isInstanceOf(IOException.class);
            }
        }
    }

    @Test
    @Tag("lab")
    void aReplacedClientCaEndsOpenConnectionsWithoutAReload() throws Exception {
        Certificates.write(folder, "lb", Certificates.ecdsa("lb-1.example.com"));
        X509Bundle operators = Certificates.newAuthority("operators");
        Certificates.writeAuthority(folder, "ca", operators);
        String admin = "admin: { bind: 127.0.0.1:0, tls: { certificate: lb.pem, key: lb.key, client-ca: ca.pem } }\n";
        KeyManager[] keys =
                Certificates.client(operators, "CN=bob").toKeyManagerFactory().getKeyManagers();
        try (AdminNode node = AdminNode.start(folder, admin + REST);
                RawClient bob = connect(node, keys)) {
            assertThat(node.reloads().reload().problems()).isEmpty();
            assertThat(bob.exchange(status(null)).status()).isEqualTo(200);

            Certificates.writeAuthority(folder, "ca", Certificates.newAuthority("successors"));

            Await.until("the connection ends", () -> catchThrowable(() -> bob.exchange(status(null))) != null);
        }
    }

    /** A reload is needed most when something is wrong; a certificate that cannot be read must not be in its way. */
    @Test
    @ExpectedLog("admin: the old one stays in force")
    void aCertificateIsRenewedAndABrokenOneRefusesNoReload() throws Exception {
        Path certificate = Certificates.write(folder, "lb", Certificates.ecdsa("lb-1.example.com"))
                .chain();
        String admin = "admin: { bind: 127.0.0.1:0, token-file: tokens, tls: { certificate: lb.pem, key: lb.key } }\n";
        writeTokens("alice " + ALICE + "\n");
        try (AdminNode node = AdminNode.start(folder, admin + REST)) {
            Files.writeString(certificate, "nonsense");
            assertThat(node.reloads().reload().problems()).isEmpty();
            assertThat(overTls(node, "Bearer " + ALICE).status()).isEqualTo(200);
            assertThat(reread(node, "failed")).isEqualTo(1);

            Certificates.write(folder, "lb", Certificates.ecdsa("lb-2.example.com"));
            assertThat(node.reloads().reload().problems()).isEmpty();
            assertThat(overTls(node, "Bearer " + ALICE).status()).isEqualTo(200);
            assertThat(reread(node, "ok")).isEqualTo(1);
            assertThat(node.node()
                            .meters()
                            .get("millrace.tls.certificate.left.seconds")
                            .tags("section", "admin", "certificate", certificate.toString())
                            .gauge()
                            .value())
                    .isPositive();
        }
    }

    private static double reread(AdminNode node, String result) {
        return node.node()
                .meters()
                .get("millrace.tls.reread")
                .tag("result", result)
                .functionCounter()
                .count();
    }

    private static WireResponse overTls(AdminNode node, String authorization, KeyManager... keys) throws Exception {
        try (RawClient client = connect(node, keys)) {
            return client.exchange(status(authorization));
        }
    }

    private static RawClient connect(AdminNode node, KeyManager... keys) throws Exception {
        InetSocketAddress address = node.admin().address();
        return RawClient.over(
                TlsClients.context(keys).getSocketFactory().createSocket(address.getAddress(), address.getPort()));
    }
}
