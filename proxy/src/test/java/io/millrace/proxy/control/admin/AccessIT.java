package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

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
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import javax.net.ssl.KeyManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
        Path tokens = folder.resolve("tokens");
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
