package io.millrace.proxy.cli.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.control.report.WarmUpReport;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class WarmUpTest {

    private static final long TICK_NANOS = 10_000_000;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            node: {} | false | true
            node: { warm-up: on } | true | true
            node: { warm-up: off } | false | false
            ha: { addresses: [ 192.0.2.1 ] } | true | true
            kubernetes: {} | true | true
            cluster: { bind: "127.0.0.1:1", peers: [ "127.0.0.1:2" ], tls: off } | true | true
            """)
    void autoIsOnWhereANodeCanTakeOver(String setting, boolean atStart, boolean afterBusyNode) throws Exception {
        Config config = Sites.read(directory, Sites.PLAIN + "admin: { bind: '127.0.0.1:9' }\n" + setting);

        try (WarmUp warmUp = new WarmUp(config, true, new CompletableFuture<>())) {
            assertThat(warmUp.isWanted(config, false)).isEqualTo(atStart);
            assertThat(warmUp.isWanted(config, true)).isEqualTo(afterBusyNode);
        }
    }

    @Test
    void everyPolicyButPluginsHasASampleWithoutTheUsersValues() throws Exception {
        String samples =
                Shape.of(Sites.read(directory, Sites.EVERYTHING)).listeners().toString();

        assertThat(samples).doesNotContainIgnoringCase("private").doesNotContain("10.0.0.0");
        for (PolicyKey<?, ?> policy : Extensions.of(PolicyKey.class)) {
            String key = policy.key().name();
            assertThat(samples.contains(key + ": ")).as(key).isEqualTo(!key.matches("filters|fastcgi"));
        }
    }

    @Test
    void aFastCgiRouteWarmsUpAsStaticFilesBeforeAPool() throws Exception {
        String site = Sites.PLAIN.replace("pool: private", "fastcgi: private, pool: private");
        Shape shape = Shape.of(Sites.read(directory, site));

        assertThat(shape.listeners().toString())
                .contains("static: { root: www, else: sample }")
                .doesNotContain("private");
        try (Backends backends = new Backends(70_000);
                SampleConfig sample = new SampleConfig(shape, backends)) {
            backends.start();
            assertThat(sample.config(shape.listeners().get(0)).listeners()).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "split: [ { pool: private } ]",
                "static: { root: private, else: private }",
                "static: private",
                "respond: { body: a }"
            })
    void aListenersMirrorHasAValidSampleWithEveryAction(String action) throws Exception {
        String settings = "mirror: { pool: private }, routes: [ { " + action + " } ]";
        Shape shape = Shape.of(Sites.read(directory, Sites.PLAIN.replace("pool: private", settings)));

        try (Backends backends = new Backends(70_000);
                SampleConfig site = new SampleConfig(shape, backends)) {
            backends.start();
            assertThat(site.config(shape.listeners().get(0)).listeners()).hasSize(1);
        }
    }

    @Test
    void onlyTheFilesOfAKilledProcessAreDeleted() throws Exception {
        Path running = SampleDirectory.create(directory);
        Path killed = SampleDirectory.create(directory);
        Path unrelated = Files.createDirectories(directory.resolve("millrace-warm-up-notes/a"));
        Files.createSymbolicLink(killed.resolve("link"), unrelated.getParent());
        Files.setLastModifiedTime(killed, FileTime.fromMillis(0));
        Files.setLastModifiedTime(unrelated.getParent(), FileTime.fromMillis(0));

        assertThat(List.of(SampleDirectory.create(directory), running, unrelated))
                .allMatch(Files::exists);
        assertThat(killed).doesNotExist();
    }

    @Test
    void moreRoutesOfTheSameKindAddNothing() throws Exception {
        Shape one = withRoutes(1, "");

        assertThat(withRoutes(50, "")).isEqualTo(one);
        assertThat(one.traits().containsAll(withRoutes(1, ", cache: on").traits()))
                .isFalse();
    }

    private Shape withRoutes(int count, String policy) throws Exception {
        List<String> routes = new ArrayList<>();
        while (routes.size() < count) {
            routes.add(
                    "{ match: { host: s%d.test }, pool: private, max-body: 1%1$d%s }".formatted(routes.size(), policy));
        }
        return Shape.of(Sites.read(directory, Sites.PLAIN.replace("pool: private", "routes: " + routes)));
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 80, 90", "1, 60, 20, 30", "1, 90, 0, 0", "2, 60, 100, 100", "2, 180, 0, 0"})
    void sampleTrafficGetsOnlyUnusedCpuTime(int processors, int trafficPercent, int least, int most) {
        CpuBudget budget = new CpuBudget(processors, 0, 0);
        long cpuNanos = 0;
        int granted = 0;

        for (int tick = 1; tick <= 100; tick++) {
            cpuNanos += TICK_NANOS * trafficPercent / 100;
            if (budget.hasRoom(tick * TICK_NANOS, cpuNanos)) {
                granted++;
                cpuNanos += TICK_NANOS;
            }
        }

        assertThat(granted).isBetween(least, most);
    }

    @Test
    void aSuccessorFinishesItsFirstPassAndReportsNoFailure() throws Exception {
        WarmUpRun run = WarmUpRun.atFullSpeed(Duration.ofHours(1), Duration.ZERO, () -> false);

        assertThat(run.run(Shape.of(Sites.read(directory, Sites.PLAIN)))).isEqualTo(WarmUpReport.OFF);
        assertThat(run.hasServed()).isTrue();
    }

    @Test
    void aRunThatIsCutShortDoesNotReportWarm() throws Exception {
        Shape shape = Shape.of(Sites.read(directory, Sites.PLAIN));

        assertThat(WarmUpRun.inBackground(Duration.ZERO, () -> false).run(shape).state())
                .isEqualTo(WarmUpReport.State.INCOMPLETE);
        assertThat(WarmUpRun.inBackground(Duration.ofHours(1), () -> true).run(shape))
                .isEqualTo(WarmUpReport.OFF);
    }
}
