package io.millrace.bench.cluster;

import static io.millrace.bench.cluster.ForwardingSite.CLIENTS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A real {@code curl} that fetches the file of a {@link ForwardingSite}. The file outlasts every test. */
final class Download {
    /** More than the server can send without an ACK. */
    private static final int PROGRESS_BYTES = 65_536;

    private final LabSite site;
    private final Path file;
    private final NodeProcess curl;

    Download(LabSite site, String address) {
        this.site = site;
        file = site.file("download-" + address);
        curl = site.start(
                CLIENTS,
                "curl-" + address,
                List.of("curl", "-fsSN", "--noproxy", "*", "-o", file.toString(), "http://" + address + "/download"));
        assertAlive();
    }

    void assertAlive() {
        long wanted = file.toFile().length() + PROGRESS_BYTES;
        site.await(curl.name() + " goes on", () -> {
            assertThat(ProcessHandle.of(curl.pid()))
                    .as(() -> curl.name() + "\n" + site.logs())
                    .isPresent();
            return file.toFile().length() > wanted;
        });
    }

    /** Ends the download, and compares every byte that has arrived. */
    void finish() throws IOException {
        assertAlive();
        curl.kill();
        assertThat(Files.mismatch(file, site.file("download")))
                .as("the first wrong byte")
                .isEqualTo(Files.size(file));
        System.out.println(curl.name() + ": " + Files.size(file) + " correct bytes");
    }
}
