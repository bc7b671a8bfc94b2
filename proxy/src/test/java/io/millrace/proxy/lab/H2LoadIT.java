package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HTTP/2 under h2load while the configuration is read again and the certificate is exchanged. */
@Tag("traffic")
@Timeout(180)
@ExtendWith(CleanState.class)
final class H2LoadIT {
    private static final int RELOADS = 5;
    private static final int REQUESTS_PER_RUN = 10_000;
    private static final Pattern REQUESTS = Pattern.compile(
            "requests: \\d+ total, \\d+ started, \\d+ done, (\\d+) succeeded, (\\d+) failed, (\\d+) errored, (\\d+) timeout");

    @TempDir
    private Path folder;

    @AutoClose
    private MillraceProgram millrace;

    @AutoClose
    private Nginx nginx;

    private Certificates.PemFiles files;

    @BeforeEach
    void start() throws Exception {
        nginx = new Nginx("a", Files.createDirectory(folder.resolve("a")));
        nginx.put("text", "hello".getBytes(StandardCharsets.US_ASCII));
        exchangeCertificate();
    }

    private void exchangeCertificate() {
        files = Certificates.write(folder, "server", Certificates.ecdsa("localhost", "127.0.0.1"));
    }

    private String config(boolean secure, int variant) {
        String own = secure
                ? "protocol: https, tls: { certificates: [ { certificate: \"" + files.chain() + "\", key: \""
                        + files.key() + "\" } ] }"
                : "protocol: http, http2: { enabled: on }";
        return "node: { name: lab, workers: 2 }\nlisteners:\n  - { name: web, bind: \"127.0.0.1:0\", max-connections: "
                + (1_000 + variant) + ", " + own + ", pool: web }\npools:\n"
                + "  - { name: web, zones: [ { name: a, endpoints: [ \"" + nginx.address() + "\" ] } ] }\n";
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noRequestFailsWhileTheConfigurationAndTheCertificateChange(boolean secure) throws Exception {
        millrace = new MillraceProgram(folder.resolve("lb.yaml"), config(secure, 0));
        String url = (secure ? "https" : "http") + "://127.0.0.1:" + millrace.port() + "/text";
        int reloads = 0;
        while (reloads < RELOADS) {
            reloads += reloadsDuringOneRun(url, secure, reloads);
        }
    }

    /** Runs h2load once, which must succeed, and returns how many reloads began and ended while it sent requests. */
    private int reloadsDuringOneRun(String url, boolean secure, int earlier) throws Exception {
        long served = nginx.requests();
        int reloads = 0;
        try (ChildProcess h2load =
                new ChildProcess(Map.of(), Programs.h2load(), "-t1", "-c8", "-m10", "-n" + REQUESTS_PER_RUN, url)) {
            Poll.until(() -> "requests of h2load", () -> nginx.requests() > served || !h2load.alive());
            while (h2load.alive() && earlier + reloads < RELOADS) {
                exchangeCertificate();
                millrace.reload(config(secure, earlier + reloads + 1));
                reloads += h2load.alive() ? 1 : 0;
            }
            assertThat(h2load.awaitExit()).isZero();
            requireAllSucceeded(String.join("\n", h2load.lines()));
        }
        return reloads;
    }

    private static void requireAllSucceeded(String report) {
        Matcher requests = REQUESTS.matcher(report);
        assertThat(requests.find()).as(report).isTrue();
        assertThat(Integer.parseInt(requests.group(1))).as(report).isEqualTo(REQUESTS_PER_RUN);
        assertThat(List.of(requests.group(2), requests.group(3), requests.group(4)))
                .as(report)
                .containsOnly("0");
        assertThat(report).contains("0 3xx, 0 4xx, 0 5xx");
    }
}
