package io.millrace.proxy.lab.http3;

import static io.millrace.proxy.lab.http3.Http3Program.AIOQUIC;
import static io.millrace.proxy.lab.http3.Http3Program.NGTCP2;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Chromium, ngtcp2 and aioquic use HTTP/3 through one node process. */
@Tag("lab")
@Timeout(180)
final class Http3ClientsIT {
    private static final String TX_LOSS = "--tx-loss=0.02";
    private static final String RX_LOSS = "--rx-loss=0.02";

    /** The kernel hashes a new port to the same one of four workers by chance, but hardly so many times. */
    private static final int MOVING_CLIENTS = 8;

    @TempDir
    private static Path directory;

    private static Http3Site site;

    @BeforeAll
    static void start() throws Exception {
        site = new Http3Site(directory, "127.0.0.1");
    }

    @AfterAll
    static void stop() {
        site.close();
    }

    @Test
    void chromiumFindsHttp3ThroughAltSvcAndLoadsAPageWithIt() throws Exception {
        byte[] key = site.certificate().getCertificate().getPublicKey().getEncoded();
        String keyHash = Base64.getEncoder()
                .encodeToString(MessageDigest.getInstance("SHA-256").digest(key));
        try (Browser browser = Browser.startWithQuic(Http3Site.HOST, keyHash)) {
            assertThat(loadPage(browser)).as("the first visit").startsWith("h2,");

            // Chromium keeps to its TCP connection until the QUIC handshake has ended.
            Await.until(
                    Duration.ofSeconds(60),
                    () -> "only h3 in " + loadPage(browser),
                    () -> loadPage(browser).equals("h3,h3,h3"));
        }
    }

    /** Returns the protocols of the page, its download and its upload. */
    private static String loadPage(Browser browser) {
        browser.open("about:blank");
        browser.open(site.url("/"));
        browser.await("window.digest && performance.getEntriesByType('resource').length == 2");
        assertThat(browser.run("return digest").asString()).isEqualTo(Http3Site.digest(Http3Site.MEDIUM));
        return browser.run("return performance.getEntries().flatMap(entry => entry.nextHopProtocol ?? []).join()")
                .asString();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("http3")
    void aLargeDownloadArrivesIntact(Http3Program client) throws Exception {
        try (Http3Request request = site.request(client, "/large")) {
            request.assertBody(Http3Site.LARGE);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("http3")
    void aLargeUploadArrivesIntact(Http3Program client) throws Exception {
        assertUpload(client, Http3Site.LARGE);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("http3")
    void bothDirectionsSurviveTwoPercentOfPacketLoss(Http3Program client) throws Exception {
        try (Http3Request request = site.request(client, "/medium", TX_LOSS, RX_LOSS)) {
            request.assertBody(Http3Site.MEDIUM);
        }
        assertUpload(client, Http3Site.MEDIUM, TX_LOSS, RX_LOSS);
    }

    private static void assertUpload(Http3Program client, byte[] body, String... options) throws Exception {
        Path file = Files.write(Files.createTempFile(directory, "upload", ""), body);
        List<String> all = new ArrayList<>(List.of(options));
        all.addAll(List.of("--http-method=POST", "--data=" + file));
        try (Http3Request request = site.request(client, "/upload", all.toArray(String[]::new))) {
            request.assertBody(Http3Site.digest(body).getBytes(US_ASCII));
        }
    }

    @Test
    @Tag("http3")
    void aResponseStreamsBeforeTheBackendHasEndedIt() throws Exception {
        try (Http3Request ngtcp2 = site.request(NGTCP2, "/held");
                Http3Request aioquic = site.request(AIOQUIC, "/held")) {
            ngtcp2.awaitFirstPart();
            aioquic.awaitFirstPart();

            site.release();

            ngtcp2.assertBody(Http3Site.MEDIUM);
            aioquic.assertBody(Http3Site.MEDIUM);
        }
    }

    /** A client that migrates needs a spare connection ID and validates its new path. Behind a NAT it does neither. */
    @ParameterizedTest(name = "NAT: {0}")
    @ValueSource(booleans = {false, true})
    @Tag("http3")
    void ngtcp2ChangesItsPortBeforeItsRequest(boolean nat) throws Exception {
        List<String> options = new ArrayList<>(List.of("--change-local-addr=500ms", "--delay-stream=1s"));
        if (nat) {
            options.add("--nat-rebinding");
        }
        assertPortChanges(NGTCP2, options.toArray(String[]::new));
    }

    @Test
    @Tag("http3")
    void aioquicChangesItsPortDuringADownload() throws Exception {
        assertPortChanges(AIOQUIC, "--nat-rebinding");
    }

    @Test
    @Tag("http3")
    void aioquicFallsBackFromVersion2() throws Exception {
        try (Http3Request request = site.request(AIOQUIC, "/medium", "--version=0x6b3343cf")) {
            request.assertBody(Http3Site.MEDIUM);
        }
    }

    private static void assertPortChanges(Http3Program client, String... options) throws Exception {
        List<Http3Request> requests = new ArrayList<>();
        try {
            for (int i = 0; i < MOVING_CLIENTS; i++) {
                requests.add(site.request(client, "/medium", options));
            }
            for (Http3Request request : requests) {
                request.assertBody(Http3Site.MEDIUM);
                assertThat(request.process().count("Changing local address")).isOne();
            }
        } finally {
            requests.forEach(Http3Request::close);
        }
    }
}
