package io.millrace.healthcheck.name;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SystemFilesTest {

    @Test
    void onlyTheWholeLinesWithinTheLimitOfAHostsFileAreUsed(@TempDir Path directory) throws IOException {
        String text = "192.0.2.1 first\n192.0.2.2 second";
        Path hosts = Files.writeString(directory.resolve("hosts"), text);
        Path resolvConf = directory.resolve("resolv.conf");

        assertThat(new SystemFiles(resolvConf, hosts, text.length()).read().hosts4())
                .containsOnlyKeys("first", "second");
        assertThat(new SystemFiles(resolvConf, hosts, text.length() - 1).read().hosts4())
                .containsOnlyKeys("first");
    }
}
