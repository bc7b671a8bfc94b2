package io.millrace.proxy.node.reload;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.PoolConfig;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

final class ReloadsTest {
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Logger logger = (Logger) LoggerFactory.getLogger(Reloads.class);
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final List<Config> swapped = new ArrayList<>();
    private final FakeReloadHost host = new FakeReloadHost();

    @TempDir
    private Path folder;

    private Path file;
    private ConfigReader.Valid first;

    @BeforeEach
    void listen() throws IOException {
        log.start();
        logger.addAppender(log);
        logger.setAdditive(false);
        file = folder.resolve("lb.yaml");
        write("first");
        first = (ConfigReader.Valid) ConfigReader.readFile(file);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(log);
        logger.setAdditive(true);
    }

    @Test
    void swapsInWhatTheFileNowSays() throws IOException {
        Reloads reloads = new Reloads(file, first, swapped::add, host, meters);
        write("second");
        reloads.reload();
        assertThat(swapped).hasSize(1);
        assertThat(reloads.running().config().pools())
                .extracting(PoolConfig::name)
                .containsExactly("second");
        assertCounts(1, 0, 0);
    }

    @Test
    void keepsTheOldConfigurationAndLogsEveryProblemOfAnInvalidOne() throws IOException {
        Reloads reloads = new Reloads(file, first, swapped::add, host, meters);
        Files.writeString(file, "listeners: []\npools: 5\n");
        reloads.reload();
        assertThat(swapped).isEmpty();
        assertThat(reloads.running()).isSameAs(first);
        assertCounts(0, 1, 0);
        assertThat(lines())
                .containsExactly(
                        "WARN reload refused, the old configuration keeps running; problems follow",
                        "WARN " + file + ":1:12: listeners: empty list (expected: a list of 1..1000 listeners)",
                        "WARN " + file + ":2:8: pools: wrong type, number \"5\" (expected: a list of 1..20000 pools)");
    }

    @Test
    void aRefusalEndsForGoodWhenItsEditIsUndone() throws IOException {
        Reloads reloads = new Reloads(file, first, swapped::add, host, meters);
        Files.writeString(file, "pools: 5\n");
        reloads.reload();
        assertThat(reloads.status().refused()).isTrue();
        write("first");
        assertThat(reloads.status().refused()).isFalse();
        write("second");
        assertThat(reloads.status().refused()).isFalse();
    }

    @Test
    void aRefusalOfAnUnchangedFileStays() {
        Reloads.Swap failing = next -> {
            throw new IOException("cannot open the access log");
        };
        Reloads reloads = new Reloads(file, first, failing, host, meters);
        reloads.reload();
        assertThat(reloads.status().refused()).isTrue();
    }

    @Test
    void keepsTheOldConfigurationWhenTheFileIsGone() throws IOException {
        Reloads reloads = new Reloads(file, first, swapped::add, host, meters);
        Files.delete(file);
        reloads.reload();
        assertThat(reloads.running()).isSameAs(first);
        assertCounts(0, 1, 0);
    }

    @Test
    void keepsTheOldConfigurationWhenTheNewOneCannotRun() throws IOException {
        Reloads reloads = new Reloads(
                file,
                first,
                next -> {
                    throw new BindException("127.0.0.1:80: address in use");
                },
                host,
                meters);
        write("second");
        reloads.reload();
        assertThat(reloads.running()).isSameAs(first);
        assertCounts(0, 0, 1);
        assertThat(lines())
                .containsExactly(
                        "WARN reload failed, the old configuration keeps running: 127.0.0.1:80: address in use");
        assertThat(log.list)
                .allSatisfy(event -> assertThat(event.getThrowableProxy()).isNull());
    }

    static Stream<Reloads.Swap> bugs() {
        return Stream.of(
                next -> {
                    throw new IllegalStateException("a bug");
                },
                next -> {
                    throw new LinkageError("a bug");
                });
    }

    @ParameterizedTest
    @MethodSource("bugs")
    void outlivesABug(Reloads.Swap bug) {
        Reloads reloads = new Reloads(file, first, bug, host, meters);
        reloads.reload();
        assertThat(reloads.running()).isSameAs(first);
        assertCounts(0, 0, 1);
        assertThat(log.list)
                .singleElement()
                .satisfies(event -> assertThat(event.getThrowableProxy()).isNotNull());
    }

    private void write(String pool) throws IOException {
        Files.writeString(file, """
                listeners: [ { name: web, bind: 127.0.0.1:80, protocol: http, pool: POOL } ]
                pools: [ { name: POOL, zones: [ { name: z, endpoints: [ 10.0.0.1:80 ] } ] } ]
                """.replace("POOL", pool));
    }

    /** Whatever does not become the running configuration has the certificates read again apart. */
    private void assertCounts(int ok, int invalid, int failed) {
        assertThat(host.certificatesRead).isEqualTo(invalid + failed);
        assertThat(host.checkpointsHeld).isEqualTo(ok);
        assertThat(count("ok")).isEqualTo(ok);
        assertThat(count("invalid")).isEqualTo(invalid);
        assertThat(count("failed")).isEqualTo(failed);
    }

    private double count(String result) {
        return meters.get("millrace.reload").tag("result", result).counter().count();
    }

    private List<String> lines() {
        return log.list.stream()
                .map(event -> event.getLevel() + " " + event.getFormattedMessage())
                .toList();
    }
}
