package io.millrace.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The generator beside wrk and h2load, with the same load at the same time. The rates are printed for comparison.
 *
 * <p>The assertions use counts, which a busy machine does not change. A closed loop must keep all its requests in flight, and cannot
 * report more than the server's delay of 100 ms allows. A fixed rate must account for every request. At full speed, each generator must count
 * what the server counts.
 */
@Timeout(60)
@Tag("benchmarks")
final class AgainstOthersIT {
    private static final int SECONDS = 3;
    private static final int RESPONSES_PER_CONNECTION_SECOND = 10;
    private static final String PATH = "/?delay=100";
    private static final int CONNECTIONS = 32;
    private static final Pattern WRK_COUNT = Pattern.compile("([0-9]+) requests in ");
    private static final Pattern H2LOAD_COUNT = Pattern.compile("requests: .* ([0-9]+) succeeded");
    private static final Pattern WRK_RATE = Pattern.compile("Requests/sec:\\s+([0-9.]+)");
    private static final Pattern H2LOAD_RATE = Pattern.compile("finished in [^,]+, ([0-9.]+) req/s");

    /** Runs both generators at once, each against a server of its own, and returns our report. */
    private static LoadReport beside(NettyServer server, String line, String path, Pattern rate, String... command)
            throws Exception {
        boolean tls = line.contains("--tls");
        Path output = Files.createTempFile("load", ".txt");
        try (NettyServer theirs = tls ? NettyServer.secured() : NettyServer.plain()) {
            List<String> words = new ArrayList<>(List.of(command));
            words.add(url(tls ? "https" : "http", theirs, path));
            Process process = new ProcessBuilder(words)
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                LoadReport report =
                        TestLoad.run(line + " --path " + path + " --warmup 1 --seconds " + SECONDS, server.address());
                assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
                String text = Files.readString(output);
                Matcher found = rate.matcher(text);
                assertThat(found.find()).as(text).isTrue();
                System.out.printf(
                        "%s: %.0f requests/s; %s: %s%n", line, report.completedPerSecond(), command[0], found.group(1));
                assertThat(report.errors().keySet()).isSubsetOf(ErrorKind.NOT_SENT);
                return report;
            } finally {
                process.destroyForcibly();
            }
        } finally {
            Files.delete(output);
        }
    }

    private static void assertClosedLoop(String line, Pattern rate, String... command) throws Exception {
        try (NettyServer server = line.contains("--tls") ? NettyServer.secured() : NettyServer.plain()) {
            LoadReport report = beside(server, line + " --closed", PATH, rate, command);

            assertThat(server.mostUnderWay()).isEqualTo(CONNECTIONS);
            assertThat(report.completedInTime())
                    .isBetween(1L, CONNECTIONS * (RESPONSES_PER_CONNECTION_SECOND * SECONDS + 1L));
        }
    }

    private static void assertFixedRate(int perSecond, String path) throws Exception {
        String line = "--kind http1 --connections 32 --rate " + perSecond;
        String[] h2load = {
            "h2load", "--h1", "-c32", "-m1", "--rps=" + perSecond / CONNECTIONS, "-D3", "--warm-up-time=1"
        };
        try (NettyServer server = NettyServer.plain()) {
            LoadReport report = beside(server, line, path, H2LOAD_RATE, h2load);

            assertThat(report.completed()).isPositive();
            assertThat(report.completed() + report.failed()).isEqualTo((long) perSecond * SECONDS);
        }
    }

    private static String url(String scheme, NettyServer server, String path) {
        return scheme + "://127.0.0.1:" + server.address().getPort() + path;
    }

    @Test
    void aClosedLoopOfHttp1BesideWrk() throws Exception {
        assertClosedLoop("--kind http1 --connections 32", WRK_RATE, "wrk", "-t1", "-c32", "-d4s");
    }

    @Test
    void aConnectionForEachRequestBesideWrk() throws Exception {
        String[] wrk = {"wrk", "-t1", "-c32", "-d4s", "-H", "Connection: close"};
        assertClosedLoop("--kind http1-close --connections 32", WRK_RATE, wrk);
    }

    @Test
    void aClosedLoopOfHttp2BesideH2load() throws Exception {
        String[] h2load = {"h2load", "-c4", "-m8", "-D3", "--warm-up-time=1"};
        assertClosedLoop("--kind http2 --connections 4 --streams 8", H2LOAD_RATE, h2load);
    }

    @Test
    void aClosedLoopOfHttp2OverTlsBesideH2load() throws Exception {
        String[] h2load = {"h2load", "-c4", "-m8", "-D3", "--warm-up-time=1"};
        assertClosedLoop("--kind http2 --tls --connections 4 --streams 8", H2LOAD_RATE, h2load);
    }

    @Test
    void atFullSpeedItCountsWhatTheServerCountsAndSoDoTheOthers() throws Exception {
        try (NettyServer server = NettyServer.plain()) {
            LoadReport report = TestLoad.run(
                    "--kind http1 --closed --path / --connections 32 --seconds " + SECONDS, server.address());

            assertCounted(server, report.answeredInAll());
            assertCounted(server, Math.round(report.completedPerSecond() * SECONDS));
        }
        assertCounted(WRK_COUNT, "wrk", "-t1", "-c32", "-d2s");
        assertCounted(H2LOAD_COUNT, "h2load", "--h1", "-c32", "-n20000");
    }

    private static void assertCounted(Pattern count, String... command) throws Exception {
        try (NettyServer server = NettyServer.plain()) {
            List<String> words = new ArrayList<>(List.of(command));
            words.add(url("http", server, "/"));
            Process process =
                    new ProcessBuilder(words).redirectErrorStream(true).start();
            String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            Matcher found = count.matcher(text);
            assertThat(found.find()).as(text).isTrue();
            assertCounted(server, Long.parseLong(found.group(1)));
        }
    }

    /** But for the answers that are on their way at the end. */
    private static void assertCounted(NettyServer server, long counted) {
        assertThat(server.answered() - counted).isBetween(0L, 2L * CONNECTIONS);
    }

    @Test
    void aHighFixedRateBesideH2load() throws Exception {
        assertFixedRate(10_240, "/");
    }

    @Test
    void aFixedRateBesideH2load() throws Exception {
        assertFixedRate(160, PATH);
    }
}
