package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.FileStamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WatchedFilesTest {
    @Test
    void manyFilesAreCheckedInTurnAndAChangeIsFollowedUntilItIsRead(@TempDir Path directory) throws IOException {
        Map<Path, FileStamp> stamps = new LinkedHashMap<>();
        for (int i = 0; i < 3 * WatchedFiles.FILES_PER_LOOK; i++) {
            stamps.computeIfAbsent(directory.resolve(i + ".pem"), FileStamp::of);
        }
        WatchedFiles files = new WatchedFiles(stamps, Instant.MAX);
        Files.writeString(directory.resolve(WatchedFiles.FILES_PER_LOOK + ".pem"), "new");

        assertThat(files.mayHaveChanged()).isFalse();
        assertThat(files.mayHaveChanged()).isTrue();
        Map<Path, FileStamp> now = files.stampsNow();
        assertThat(files.isDue(now)).isFalse();
        assertThat(files.mayHaveChanged()).isTrue();
        assertThat(files.isDue(now)).isTrue();
        files.acted(now);
        assertThat(files.mayHaveChanged()).isFalse();
    }
}
