package io.millrace.proxy.feature.policy.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.compat.Baselines;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

@ExtendWith(CleanState.class)
final class KeyArchiveTest {
    private static final String URL = "https://id.example.com/jwks";
    private static final String FIRST = TestSigner.jwks(TestSigner.of("ES256", "first"));
    private static final String NONE = TestSigner.jwks();

    private Instant now = Instant.parse("2026-12-30T00:00:00Z");

    @TempDir
    private Path path;

    /** One run of a node. */
    private void download(String jwks, List<Certificate> trusted) {
        StateDirectory directory = new StateDirectory(path);
        directory.takeOver();
        new KeyArchive(directory, () -> now).add(new WatchedKeys.Download(URL, jwks, 0), trusted);
        directory.close();
    }

    private WatchedKeys.Download stored(List<Certificate> trusted) {
        return new KeyArchive(new StateDirectory(path), () -> now).find(URL, trusted);
    }

    /** The files with the URL of each release's JWKS server. */
    static List<Path> releases() throws IOException {
        return Baselines.ofEveryRelease("stored/services.txt");
    }

    @ParameterizedTest
    @MethodSource("releases")
    void readsTheFileOfARelease(Path server) throws IOException {
        String url = Files.readString(server).strip() + "/jwks";
        Path state = path.resolve("state");
        Baselines.copy(server.resolveSibling("state"), state);
        JsonNode released =
                new ObjectMapper().readTree(state.resolve("jwt").toFile().listFiles()[0]);
        now = Instant.ofEpochMilli(released.path("downloadedMillis").asLong()).plusSeconds(60);
        KeyArchive archive = new KeyArchive(new StateDirectory(state), () -> now);

        WatchedKeys.Download found = archive.find(url, List.of());

        assertThat(found)
                .isEqualTo(new WatchedKeys.Download(url, released.path("jwks").asString(), 60));
        assertThat(KeyParser.published(found.jwks()).size()).isPositive();
        assertThat(archive.find(url + "?tenant=2", List.of())).isNull();
    }

    @Test
    void keysExpireAWeekAfterTheirLastDownload() {
        download(FIRST, List.of());
        now = now.plus(Duration.ofDays(1));
        download(FIRST, List.of());
        now = now.plus(Duration.ofDays(7));
        assertThat(stored(List.of()).jwks()).isEqualTo(FIRST);
        now = now.plusSeconds(1);
        assertThat(stored(List.of())).isNull();
    }

    @Test
    void keysBelongToTheirCasButAWithdrawalAppliesToAll() throws Exception {
        List<Certificate> own = List.of(Certificates.authority().getCertificate());
        download(FIRST, List.of());
        assertThat(stored(own)).isNull();
        download(FIRST, own);
        assertThat(stored(own)).isNotNull().isEqualTo(stored(List.of()));
        download(NONE, own);
        assertThat(stored(List.of())).isNull();
    }

    @Test
    @ExpectedLog("^cannot write to ")
    void aFailedWriteDeletesTheFileOnlyIfItHasAWithdrawnKey() throws Exception {
        download(FIRST, List.of());
        Path file = path.resolve("jwt").toFile().listFiles()[0].toPath();
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        Files.createDirectories(Path.of(file + ".tmp", "obstacle"));
        now = now.plus(Duration.ofDays(1));
        download(FIRST, List.of());
        assertThat(stored(List.of())).isNotNull();
        download(NONE, List.of());
        assertThat(stored(List.of())).isNull();
    }
}
