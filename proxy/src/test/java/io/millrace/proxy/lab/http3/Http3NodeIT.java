package io.millrace.proxy.lab.http3;

import static io.millrace.proxy.lab.http3.Http3Program.AIOQUIC;
import static io.millrace.proxy.lab.http3.Http3Program.NGTCP2;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Poll;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** HTTP/3 with ngtcp2 and aioquic on a wildcard address, and through a reload, a stop and an upgrade of the node. */
@Tag("http3")
@Timeout(180)
final class Http3NodeIT {
    @TempDir
    private Path directory;

    private interface Change {
        void apply(Http3Request aioquic) throws Exception;
    }

    @Test
    void aWildcardListenerRepliesFromTheAddressThatTheClientUsed() throws Exception {
        try (Http3Site site = new Http3Site(directory, "0.0.0.0")) {
            for (Http3Program client : Http3Program.values()) {
                try (Http3Request first = site.requestAt("127.0.0.1", client, "/medium");
                        Http3Request second = site.requestAt("127.0.0.2", client, "/medium")) {
                    first.assertBody(Http3Site.MEDIUM);
                    second.assertBody(Http3Site.MEDIUM);
                }
            }
        }
    }

    @Test
    void aReloadBreaksNoDownload() throws Exception {
        try (Http3Site site = new Http3Site(directory, "127.0.0.1")) {
            assertDownloadsSurvive(site, aioquic -> {
                site.reload("2");
                assertVersion(site, "2");
            });
        }
    }

    @Test
    void aGracefulStopSendsGoawayAndFinishesTheDownloads() throws Exception {
        try (Http3Site site = new Http3Site(directory, "127.0.0.1")) {
            assertDownloadsSurvive(site, aioquic -> {
                site.process().signal("TERM");
                aioquic.process().awaitLine("GOAWAY"::equals);
            });

            assertThat(site.process().awaitExitCode(60)).isZero();
        }
    }

    @Test
    void anUpgradeSendsGoawayAndFinishesTheDownloadsWhileTheSuccessorServes() throws Exception {
        try (Http3Site site = new Http3Site(directory, "127.0.0.1")) {
            assertDownloadsSurvive(site, aioquic -> {
                site.upgrade("2");
                aioquic.process().awaitLine("GOAWAY"::equals);
                assertVersion(site, "2");
            });

            assertThat(site.process().awaitExitCode(60)).isZero();
            assertVersion(site, "2");
        }
    }

    @Test
    void aSuccessorThatTurnsHttp3OffKeepsThePortUntilTheOldProcessHasDrained() throws Exception {
        try (Http3Site site = new Http3Site(directory, "127.0.0.1")) {
            assertDownloadsSurvive(site, aioquic -> {
                site.upgrade("2");
                site.turnHttp3OffInSuccessor();
            });
            assertThat(site.process().awaitExitCode(60)).isZero();
            Poll.until(() -> "the UDP port is free", site::udpPortIsFree);
        }
    }

    /** Applies {@code change} while each client is in the middle of a download. */
    private static void assertDownloadsSurvive(Http3Site site, Change change) throws Exception {
        try (Http3Request ngtcp2 = site.request(NGTCP2, "/held");
                Http3Request aioquic = site.request(AIOQUIC, "/held")) {
            ngtcp2.awaitFirstPart();
            aioquic.awaitFirstPart();

            change.apply(aioquic);
            site.release();

            ngtcp2.assertBody(Http3Site.MEDIUM);
            aioquic.assertBody(Http3Site.MEDIUM);
        }
    }

    /** Uses enough connections to reach several workers. */
    private static void assertVersion(Http3Site site, String version) throws Exception {
        for (int i = 0; i < 8; i++) {
            try (Http3Request request = site.request(NGTCP2, "/version")) {
                request.assertBody(version.getBytes(US_ASCII));
            }
        }
    }
}
