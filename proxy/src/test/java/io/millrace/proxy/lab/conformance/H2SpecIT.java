package io.millrace.proxy.lab.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Nginx;
import io.millrace.proxy.lab.Noise;
import io.millrace.proxy.lab.SecureNode;
import io.millrace.proxy.testing.CleanState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** h2spec against Millrace in front of nginx: every case passes, the strict one too, in clear text and over TLS. */
@Tag("conformance")
@Timeout(120)
@ExtendWith(CleanState.class)
final class H2SpecIT {
    private static final int CASES = 145;
    private static final int STRICT_CASES = 146;
    private static final int BODY_BYTES = 40_000;

    @TempDir
    private static Path folder;

    private static H2Spec h2spec;

    @AutoClose
    private static Nginx nginx;

    @AutoClose
    private static SecureNode node;

    @BeforeAll
    static void start() throws Exception {
        h2spec = new H2Spec(Files.createDirectory(folder.resolve("h2spec")));
        nginx = new Nginx("a", Files.createDirectory(folder.resolve("a")));
        nginx.put("noise.bin", Noise.of(4, BODY_BYTES));
        node = SecureNode.start(Files.createDirectory(folder.resolve("certificates")), nginx.address());
    }

    private static void passes(int port, int cases, String... options) throws Exception {
        H2Spec.Outcome outcome = h2spec.run(port, "/noise.bin", List.of(options));
        assertThat(outcome.failed()).isEmpty();
        assertThat(outcome.cases()).isEqualTo(cases);
    }

    @Test
    void everyCasePassesInClearText() throws Exception {
        passes(node.port("clear"), CASES);
    }

    @Test
    void everyStrictCasePassesInClearText() throws Exception {
        passes(node.port("clear"), STRICT_CASES, "-S");
    }

    @Test
    void everyCasePassesOverTls() throws Exception {
        passes(node.port("secure"), CASES, "-t", "-k");
    }

    @Test
    void everyStrictCasePassesOverTls() throws Exception {
        passes(node.port("secure"), STRICT_CASES, "-t", "-k", "-S");
    }
}
