package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.OcspAnswers;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS of listeners as curl, openssl and sslscan find it. */
@Tag("lab")
@Timeout(120)
@ExtendWith(CleanState.class)
final class TlsProgramsIT {
    private static final String NAME = "www.example.com";

    @TempDir
    private static Path folder;

    @AutoClose
    private static LabNode node;

    @AutoClose
    private static RecordingBackend backend;

    private static final List<RecordingBackend> secure = new ArrayList<>();
    private static Path authority;

    @AfterAll
    static void closeSecure() throws IOException {
        for (RecordingBackend each : secure) {
            each.close();
        }
    }

    @BeforeAll
    static void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("a".repeat(100_000)));
        authority = Certificates.writeAuthority(folder, "authority", Certificates.authority());
        X509Bundle first = Certificates.ecdsa(NAME);
        Certificates.PemFiles ecdsa = Certificates.write(folder, "ecdsa", first);
        Files.write(ecdsa.chain(), Files.readAllBytes(authority), StandardOpenOption.APPEND);
        Instant now = Instant.now();
        byte[] good = OcspAnswers.good(
                Certificates.authority(), first, now.minus(Duration.ofDays(1)), now.plus(Duration.ofDays(6)));
        Path ocsp = Files.write(folder.resolve("ocsp.der"), good);
        Certificates.PemFiles rsa = Certificates.write(folder, "rsa", Certificates.rsa(NAME));
        String tls = "{ profile: PROFILE, certificates: [ " + files(ecdsa).replace(" }", ", ocsp: \"" + ocsp + "\" }")
                + ", " + files(rsa) + " ] }";
        var keys = Certificates.ecdsa(NAME).toKeyManagerFactory().getKeyManagers();
        for (int i = 0; i < 3; i++) {
            secure.add(RecordingBackend.startTls(TlsClients.context(keys), oneHandshakeAtATime()));
        }
        node = LabNode.start("""
                node: { name: lab, workers: 2 }
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: https, pool: web, tls: INTERMEDIATE }
                  - { name: modern, bind: "127.0.0.1:0", protocol: https, pool: web, tls: MODERN }
                  - name: through
                    bind: "127.0.0.1:0"
                    protocol: tls-passthrough
                    routes: [ { match: { host: www.example.com }, pool: web } ]
                  - { name: sessions, bind: "127.0.0.1:0", protocol: tls-passthrough, pool: secure }
                pools:
                  - name: secure
                    balance: round-robin
                    affinity: { table: { on: tls-session } }
                    zones: [ { name: a, endpoints: [ SECURE ] } ]
                  - { name: web, zones: [ { name: a, endpoints: [ "ENDPOINT" ] } ] }
                """.replace("INTERMEDIATE", tls.replace("PROFILE", "intermediate"))
                .replace("MODERN", tls.replace("PROFILE", "modern"))
                .replace(
                        "SECURE",
                        secure.stream().map(each -> '"' + each.address() + '"').collect(Collectors.joining(", ")))
                .replace("ENDPOINT", backend.address()));
    }

    /**
     * The JDK caches a TLS 1.2 session only after it has sent its Finished message. Without the lock, a quick client
     * can reconnect to the right server before that server knows the session.
     */
    private static BackendScript oneHandshakeAtATime() {
        Object lock = new Object();
        return connection -> {
            synchronized (lock) {
                ((SSLSocket) connection.socket()).startHandshake();
            }
            BackendScript.ok("within").serve(connection);
        };
    }

    private static String files(Certificates.PemFiles files) {
        return "{ certificate: \"" + files.chain() + "\", key: \"" + files.key() + "\" }";
    }

    @ParameterizedTest
    @CsvSource({"--http1.1, 1.1", "--http2, 2", "--tls-max 1.2, 2"})
    void curlGetsWhatItAsksForOverVerifiedTls(String option, String version) throws Exception {
        String url = "https://" + NAME + ":" + port("web") + "/";
        List<String> command = new ArrayList<>(List.of(Programs.curl(), "-q", "-sS", "--noproxy", "*"));
        command.addAll(List.of(option.split(" ")));
        command.addAll(List.of("--cacert", authority.toString(), "--resolve", NAME + ":" + port("web") + ":127.0.0.1"));
        command.addAll(List.of("-o", "/dev/null", "-o", "/dev/null"));
        command.addAll(List.of("-w", "%{http_version} %{http_code} %{size_download} %{num_connects};", url, url));
        ClientRun run = ClientRun.of(command.toArray(String[]::new));
        assertThat(run.text()).as(run.toString()).isEqualTo(version + " 200 100000 1;" + version + " 200 100000 0;");
    }

    @ParameterizedTest
    @ValueSource(strings = {"web", "modern", "through"})
    void clearTextGetsAnAnswerThatCurlShows(String listener) throws Exception {
        ClientRun run = ClientRun.of(Programs.curl(), "-q", "-sS", "-i", "http://127.0.0.1:" + port(listener) + "/");
        assertThat(run.text()).as(run.toString()).contains("400 Bad Request", "use https://");
    }

    @Test
    void opensslComesBackByItsTicket() throws Exception {
        ClientRun run = openssl("web", "-tls1_2", "-reconnect");
        assertThat(run.text()).as(run.toString()).contains("New, TLSv1.2").contains("Reused, TLSv1.2");
    }

    /** Each server knows its own sessions only, so that one that is used again has led there. */
    @Test
    void opensslGoesOnWithItsSessionAtTheServerThatGaveIt() throws Exception {
        ClientRun run = openssl("sessions", "-tls1_2", "-no_ticket", "-reconnect");
        assertThat(run.text().lines().filter(line -> line.startsWith("Reused, TLSv1.2")))
                .as(run.toString())
                .hasSize(5);
    }

    @Test
    void opensslIsShownTheAnswerOfTheAuthority() throws Exception {
        ClientRun run = openssl("web", "-status");
        assertThat(run.text()).as(run.toString()).contains("OCSP Response Status: successful", "Cert Status: good");
        assertThat(openssl("web", "-status", "-sigalgs", "RSA-PSS+SHA256").text())
                .contains("no response sent");
    }

    @Test
    void opensslMayNotNegotiateAgain() throws Exception {
        ClientRun run = ClientRun.of("R\n".getBytes(StandardCharsets.US_ASCII), opensslCommand("web", "-tls1_2"));
        assertThat(run.errors()).as(run.toString()).contains("no renegotiation");
    }

    @Test
    void clientsWithoutEcdsaAreShownTheRsaCertificate() throws Exception {
        assertThat(openssl("web").text()).contains("Peer signature type: ECDSA");
        assertThat(openssl("web", "-sigalgs", "RSA-PSS+SHA256").text()).contains("Peer signature type: RSA-PSS");
        assertThat(openssl("web", "-tls1_2", "-cipher", "ECDHE-RSA-AES128-GCM-SHA256")
                        .text())
                .contains("Peer signature type: RSA");
    }

    @Test
    void opensslIsToldThatNobodyIsHereByThatName() throws Exception {
        assertThat(ClientRun.of(opensslCommand("through", "-servername", "other.example.com"))
                        .errors())
                .contains("unrecognized name");
    }

    @Test
    @Tag("conformance")
    void sslscanFindsTheProfilesAndNothingWeak() throws Exception {
        String intermediate = sslscan("web");
        assertThat(states(intermediate))
                .containsExactly(
                        "SSLv2 disabled",
                        "SSLv3 disabled",
                        "TLSv1.0 disabled",
                        "TLSv1.1 disabled",
                        "TLSv1.2 enabled",
                        "TLSv1.3 enabled");
        assertThat(intermediate).contains("Session renegotiation not supported");
        assertThat(ciphers(intermediate))
                .hasSize(9)
                .allMatch(name -> name.startsWith("TLS_") || name.startsWith("ECDHE-"))
                .allMatch(name -> name.contains("GCM") || name.contains("CHACHA20"));
        String modern = sslscan("modern");
        assertThat(states(modern)).contains("TLSv1.2 disabled", "TLSv1.3 enabled");
        assertThat(ciphers(modern)).hasSize(3).allMatch(name -> name.startsWith("TLS_"));
    }

    private static String sslscan(String listener) throws Exception {
        ClientRun run =
                ClientRun.of(Programs.sslscan(), "--no-colour", "--sni-name=" + NAME, "127.0.0.1:" + port(listener));
        assertThat(run.exit()).as(run.toString()).isZero();
        return run.text();
    }

    private static List<String> states(String scan) {
        return scan.lines()
                .filter(line -> line.matches("(SSL|TLS)v[0-9.]+ +(en|dis)abled"))
                .map(line -> line.replaceAll(" +", " "))
                .toList();
    }

    private static List<String> ciphers(String scan) {
        return scan.lines()
                .filter(line -> line.matches("(Preferred|Accepted) .*"))
                .map(line -> line.split(" +")[4])
                .toList();
    }

    private static ClientRun openssl(String listener, String... options) throws Exception {
        return ClientRun.of(opensslCommand(listener, options));
    }

    private static String[] opensslCommand(String listener, String... options) {
        List<String> command =
                new ArrayList<>(List.of(Programs.openssl(), "s_client", "-connect", "127.0.0.1:" + port(listener)));
        command.addAll(List.of(options));
        return command.toArray(String[]::new);
    }

    private static int port(String listener) {
        return node.node().addresses(listener).get(0).getPort();
    }
}
