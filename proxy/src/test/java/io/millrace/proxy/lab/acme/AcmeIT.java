package io.millrace.proxy.lab.acme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** One node gets and renews certificates from a real Pebble. */
@Tag("lab")
@ExtendWith(OwnNetwork.class)
@SuppressWarnings("try") // A running node is used through its ports.
class AcmeIT {
    private static final String WWW = "www.example.test";

    /**
     * A renewal may start as late as the last sixth of this lifetime, which must be enough on an overloaded machine.
     */
    private static final int SHORT_SECONDS = 18;

    private static final String LISTENERS = """
            listeners:
              - { name: plain, bind: "$ADDRESS:80", protocol: http, redirect: { scheme: https } }
              - { name: web, bind: "$ADDRESS:443", protocol: https, respond: { body: hello }, tls: { acme: [ %s ] } }
            """;

    private final CapturedLog log = CapturedLog.attached();
    private final int earlierLines = log.lines().size();

    @Test
    void http01IsAnsweredBeforeRedirectsAndAuthentication(@TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("users"), Shell.HOST.run("echo anna:$(openssl passwd -apr1 secret)"));
        AcmeNode node = node(directory);
        try (Pebble ca = new Pebble(directory, Pebble.DAYS_90, false);
                AutoCloseable running = node.start("""
                listeners:
                  - name: plain
                    bind: "$ADDRESS:80"
                    protocol: http
                    routes:
                      - { match: { host: www.example.test }, redirect: { scheme: https } }
                      - { auth: { basic: { users-file: $DIR/users } }, respond: { body: private } }
                  - name: web
                    bind: "$ADDRESS:443"
                    protocol: https
                    tls: { acme: [ www.example.test, staff.example.test ] }
                    respond: { body: hello }
                """)) {
            assertIssued(ca, node, WWW, "http-01");
            assertIssued(ca, node, "staff.example.test", "http-01");

            String unknown = "/.well-known/acme-challenge/unknown";
            assertThat(node.exchange(80, AcmeNode.get(WWW, unknown)).status()).isBetween(301, 308);
            assertThat(node.exchange(80, AcmeNode.get("staff.example.test", unknown))
                            .status())
                    .isEqualTo(401);
            assertThat(ca.orders()).isEqualTo(2);
        }
    }

    @Test
    @Tag("acme")
    void tlsAlpn01IsAnsweredBeforeClientAuthAndBesideAFileCertificate(@TempDir Path directory) throws Exception {
        Certificates.write(directory, "file", Certificates.ecdsa("file.example.test"));
        KeyManager[] anna = Certificates.client(Certificates.authority(), "CN=anna")
                .toKeyManagerFactory()
                .getKeyManagers();
        AcmeNode node = node(directory);
        try (Pebble ca = new Pebble(directory, Pebble.DAYS_90, false);
                AutoCloseable running = node.start("""
                listeners:
                  - name: web
                    bind: "$ADDRESS:443"
                    protocol: https
                    tls:
                      acme: [ www.example.test ]
                      certificates: [ { certificate: $DIR/file.pem, key: $DIR/file.key } ]
                      client-auth: { mode: required, ca: $DIR/ca.pem }
                    respond: { body: hello }
                """)) {
            assertIssued(ca, node, WWW, "tls-alpn-01", anna);

            assertThatThrownBy(() -> node.served(ca, WWW)).isInstanceOf(IOException.class);
            try (SSLSocket file = TlsClients.connect(new InetSocketAddress(Pebble.SITE, 443), "file.example.test")) {
                assertThat(file.getSession().getPeerPrincipal().getName()).isEqualTo("CN=file.example.test");
            }
        }
    }

    @Test
    @Tag("acme")
    void onOrdersAHostWhoseFileHasExpired(@TempDir Path directory) throws Exception {
        Certificates.write(directory, "old", Certificates.dated(-9, -2, WWW));
        Certificates.write(directory, "file", Certificates.ecdsa("file.example.test"));
        AcmeNode node = node(directory);
        try (Pebble ca = new Pebble(directory, Pebble.DAYS_90, false);
                AutoCloseable running = node.start("""
                listeners:
                  - name: web
                    bind: "$ADDRESS:443"
                    protocol: https
                    tls:
                      acme: on
                      certificates:
                        - { certificate: $DIR/old.pem, key: $DIR/old.key }
                        - { certificate: $DIR/file.pem, key: $DIR/file.key }
                    routes: [ { match: { host: [ www.example.test, file.example.test ] }, respond: { body: hello } } ]
                """)) {
            assertIssued(ca, node, WWW, "tls-alpn-01");
            assertThat(node.entry("file.example.test").isMissingNode()).isTrue();
        }
    }

    @Test
    @Tag("acme")
    void dns01CoversAWildcardWithItsBaseNameAndDelegatedNames(@TempDir Path directory) throws Exception {
        List<String> names = List.of(
                "*.shop.gtm.example.test",
                "shop.gtm.example.test",
                "*.alias.example.test",
                "other.example.test",
                "*.delegated.example.test");
        AcmeNode node = node(directory);
        try (Pebble ca = new Pebble(directory, Pebble.DAYS_90, false);
                AutoCloseable running =
                        node.start(LISTENERS.formatted('"' + String.join("\", \"", names) + '"') + """
                gtm:
                  bind: "$ADDRESS:53"
                  domains:
                    - { name: gtm.example.test, name-servers: [ millrace.example.test ] }
                    - { name: _acme-challenge.delegated.example.test, name-servers: [ millrace.example.test ] }
                """)) {
            for (String name : names) {
                assertIssued(ca, node, name, "dns-01");
            }
            assertThat(ca.orders()).isEqualTo(names.size());
        }
    }

    @Test
    @Tag("acme")
    void aCaThatRequiresAnExternalAccountIssuesOnlyWithTheBinding(@TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("hmac"), Pebble.HMAC_KEY + "\n");
        String binding = "  external-account: { key-id: " + Pebble.KEY_ID + ", hmac-key-file: $DIR/hmac }\n";
        AcmeNode node = node(directory);
        try (Pebble ca = new Pebble(directory, Pebble.DAYS_90, true)) {
            try (AutoCloseable running = node.start(LISTENERS.formatted(WWW))) {
                assertThat(node.await(WWW, entry -> entry.has("error"))
                                .get("error")
                                .asString())
                        .containsIgnoringCase("external");
            }
            try (AutoCloseable running = node.start(binding + LISTENERS.formatted(WWW))) {
                node.renew(WWW);
                String fingerprint = node.awaitCertificate(WWW);
                assertThat(node.served(ca, WWW)).isEqualTo(fingerprint);
                assertThat(node.admin("/config") + logged()).doesNotContain(Pebble.HMAC_KEY);
            }
        }
    }

    @Test
    @Tag("acme")
    void shortLivedCertificatesRenewByAriWithoutAFailedRequestOverTcpOrHttp3(@TempDir Path directory) throws Exception {
        AcmeNode node = node(directory);
        try (Pebble ca = new Pebble(directory, SHORT_SECONDS, false)) {
            ca.freeze();
            try (AutoCloseable running =
                    node.start(LISTENERS.formatted(WWW).replace("protocol: https,", "protocol: https, http3: on,"))) {
                assertThatThrownBy(() -> node.connectHttp3(WWW)).hasCauseInstanceOf(ExecutionException.class);
                assertThat(logged()).anyMatch(line -> line.endsWith("refused: no certificate for the name " + WWW));
                ca.thaw();
                node.awaitCertificate(WWW);
                assertServesThreeRenewals(ca, node);
            }
        }
    }

    private void assertServesThreeRenewals(Pebble ca, AcmeNode node) throws Exception {
        Set<String> served = new LinkedHashSet<>();
        List<String> servedOverHttp3 = new ArrayList<>();
        Set<String> scheduledByAri = new LinkedHashSet<>();
        try (RawClient longLived = RawClient.over(ca.connect(Pebble.SITE, WWW));
                Http3Client longLivedHttp3 = node.connectHttp3(WWW)) {
            Poll.until(() -> "three renewals: " + logged(), () -> {
                try {
                    if (served.add(node.served(ca, WWW))) {
                        servedOverHttp3.add(node.servedOverHttp3(WWW));
                        assertThat(longLivedHttp3.get("/").body()).isEqualTo("hello");
                    }
                    assertThat(longLived.exchange(AcmeNode.get(WWW, "/")).text())
                            .isEqualTo("hello");
                } catch (Exception e) {
                    throw new AssertionError("a client failed after " + logged(), e);
                }
                JsonNode entry = node.entry(WWW);
                assertThat(entry.has("error")).as("%s", entry).isFalse();
                if (entry.path("renewalByAri").asBoolean()) {
                    scheduledByAri.add(entry.get("fingerprint").asString());
                }
                return served.size() > 3;
            });
        }
        assertThat(servedOverHttp3).containsExactlyElementsOf(served);
        assertThat(scheduledByAri).containsAll(new ArrayList<>(served).subList(0, 3));
        assertThat(ca.orders()).isEqualTo(4);
    }

    @Test
    @Tag("acme")
    void aNodeRestartsWhileTheCaIsDownAndRenewsWhenItReturns(@TempDir Path directory) throws Exception {
        AcmeNode node = node(directory);
        Pebble first = new Pebble(directory, Pebble.DAYS_90, false);
        String stored;
        try (AutoCloseable running = node.start(LISTENERS.formatted(WWW))) {
            try (first) {
                stored = node.awaitCertificate(WWW);
            }
            node.renew(WWW);
            node.await(WWW, entry -> entry.has("error"));
        }
        try (AutoCloseable running = node.start(LISTENERS.formatted(WWW))) {
            assertThat(node.served(first, WWW)).isEqualTo(stored);
            JsonNode failing = node.entry(WWW);
            assertThat(failing.path("error").asString()).contains("cannot reach the CA");
            assertThat(failing.path("failures").asInt()).isPositive();

            try (Pebble second = new Pebble(directory, Pebble.DAYS_90, false)) {
                JsonNode renewed = node.await(
                        WWW,
                        entry -> !entry.path("fingerprint").asString(stored).equals(stored));
                assertThat(node.served(second, WWW))
                        .isEqualTo(renewed.get("fingerprint").asString());
                assertThat(renewed.has("error")).as("%s", renewed).isFalse();
            }
        }
    }

    private static AcmeNode node(Path directory) {
        return new AcmeNode(directory, "lb", Pebble.SITE);
    }

    private void assertIssued(Pebble ca, AcmeNode node, String name, String challenge, KeyManager... clientKeys)
            throws Exception {
        String fingerprint = node.awaitCertificate(name);
        assertThat(node.served(ca, name.replace("*", "any"), clientKeys)).isEqualTo(fingerprint);
        assertThat(logged()).contains("acme: " + name + " validated by " + challenge);
    }

    private List<String> logged() {
        return log.lines().stream()
                .skip(earlierLines)
                .map(CapturedLog.Line::message)
                .toList();
    }
}
