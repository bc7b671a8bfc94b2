package io.millrace.proxy.node.reload;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.report.GuardReport.GuardState;
import io.millrace.proxy.control.report.ReloadResult.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GuardedReloadsTest {
    private static final Duration WINDOW = Duration.ofSeconds(30);
    private static final String GUARD = "reload: { guard: { window: 10s, error-rate: 50% } }";
    private static final FailureCount BROKEN = new FailureCount(100, 100);

    private final FakeReloadHost host = new FakeReloadHost();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

    @TempDir
    private Path directory;

    private Path file;
    private Reloads reloads;
    private String active = "first";
    private String refused = "";

    @BeforeEach
    void start() throws IOException {
        file = directory.resolve("lb.yaml");
        write("first", "");
        reloads = new Reloads(file, (ConfigReader.Valid) ConfigReader.readFile(file), this::swap, host, meters);
    }

    private void swap(Config next) throws IOException {
        String pool = next.pools().get(0).name();
        if (pool.equals(refused)) {
            throw new IOException("address in use");
        }
        active = pool;
    }

    private void write(String pool, String more) throws IOException {
        Files.writeString(file, """
                listeners: [ { name: web, bind: 127.0.0.1:80, protocol: http, pool: POOL } ]
                pools: [ { name: POOL, endpoints: [ 10.0.0.1:80 ] } ]
                """.replace("POOL", pool) + more);
    }

    private void reload(String pool, Duration window) throws IOException {
        write(pool, "");
        assertThat(reloads.reload(window).outcome()).isEqualTo(Outcome.OK);
    }

    private void observe(FailureCount count) {
        host.sinceReload = count;
        host.pass(1);
    }

    private double guards(String result) {
        return meters.get("millrace.reload.guards")
                .tag("result", result)
                .counter()
                .count();
    }

    @Test
    void aChangeStaysAtTheEndOfItsWindowAndCanStillBeRolledBack() throws IOException {
        reload("second", WINDOW);
        host.pass(29);
        assertThat(reloads.guarding()).isTrue();
        assertThat(reloads.guardOrNull().remainingMillis()).isEqualTo(1_000);

        host.pass(1);
        observe(BROKEN);

        assertThat(reloads.guarding()).isFalse();
        assertThat(active).isEqualTo("second");
        assertThat(guards("kept")).isOne();
        assertThat(reloads.rollBack(false, "by alice").outcome()).isEqualTo(Outcome.OK);
        assertThat(active).isEqualTo("first");
        assertThat(host.events).containsExactly(Kind.RELOAD_ROLLED_BACK);
        assertThat(reloads.rollBack(false, "by alice").outcome()).isEqualTo(Outcome.FAILED);
    }

    @Test
    void failuresRevertAChangeAndTheFileDiffersUntilItIsFixed() throws IOException {
        reload("second", WINDOW);
        assertThat(reloads.status().fileDiffers()).isFalse();

        observe(BROKEN);

        assertThat(active).isEqualTo("first");
        assertThat(host.restored).isOne();
        assertThat(host.checkpointsHeld).isZero();
        assertThat(host.events).containsExactly(Kind.RELOAD_REVERTED);
        assertThat(guards("reverted")).isOne();
        assertThat(reloads.guarding()).isFalse();
        assertThat(reloads.status().fileDiffers()).isTrue();
        assertThat(reloads.status().undone()).contains("listener web: 100 of 100");
        write("first", "");
        assertThat(reloads.status().fileDiffers()).isFalse();
        reloads.reload();
        Files.delete(file);
        assertThat(reloads.status().fileDiffers()).isTrue();
        assertThat(reloads.status().undone()).isNull();
    }

    @Test
    void theKeyGuardsTheReloadThatAddsItAndTheOneThatRemovesIt() throws IOException {
        write("second", GUARD);
        reloads.reload();
        observe(new FailureCount(1_000, 400));
        host.pass(9);
        assertThat(reloads.guardOrNull().state()).isEqualTo(GuardState.KEPT);

        reload("third", null);
        observe(BROKEN);
        assertThat(active).isEqualTo("second");

        reload("third", Duration.ZERO);
        assertThat(reloads.guarding()).isFalse();
        reload("fourth", null);
        assertThat(reloads.guarding()).isFalse();
    }

    @Test
    void aSecondChangeInTheWindowIsComparedWithAndRevertedToWhatWasBeforeBoth() throws IOException {
        reload("second", WINDOW);
        host.baseline = BROKEN;
        host.pass(29);

        reload("third", null);
        host.pass(29);
        observe(BROKEN);

        assertThat(active).isEqualTo("first");
        assertThat(guards("interrupted")).isOne();
        assertThat(guards("reverted")).isOne();
    }

    @Test
    void anUnchangedOrRefusedFileLeavesTheWindowAndThePreviousConfiguration() throws IOException {
        reload("second", WINDOW);
        String id = reloads.guardOrNull().id();

        reload("second", null);
        refused = "third";
        write("third", "");
        assertThat(reloads.reload().outcome()).isEqualTo(Outcome.FAILED);
        observe(BROKEN);

        assertThat(reloads.guardOrNull().id()).isEqualTo(id);
        assertThat(active).isEqualTo("first");
    }

    @Test
    void aRollbackEndsTheWindow() throws IOException {
        reload("second", WINDOW);

        reloads.rollBack(false, "by alice");
        observe(BROKEN);

        assertThat(reloads.guardOrNull().state()).isEqualTo(GuardState.INTERRUPTED);
        assertThat(reloads.guardOrNull().detail()).isEqualTo("rolled back by alice");
        assertThat(host.restored).isOne();
    }

    @Test
    void aStoppingNodeNeitherRevertsNorConfirms() throws IOException {
        reload("second", WINDOW);

        host.serving = false;
        observe(BROKEN);

        assertThat(reloads.guardOrNull().state()).isEqualTo(GuardState.INTERRUPTED);
        assertThat(active).isEqualTo("second");
    }

    @Test
    void aRevertThatFailsRaisesItsOwnEventAndCanBeRepeatedByHand() throws IOException {
        reload("second", WINDOW);
        refused = "first";

        observe(BROKEN);

        assertThat(host.events).containsExactly(Kind.RELOAD_REVERT_FAILED);
        assertThat(reloads.guardOrNull().detail()).endsWith("the revert failed: address in use");
        refused = "";
        reloads.rollBack(false, "by alice");
        assertThat(active).isEqualTo("first");
        assertThat(reloads.guardOrNull()).isNull();
    }

    @Test
    void aReloadOfTheClusterExcludesOthers() throws IOException {
        reloads.holdForCluster(true);
        write("second", "");

        assertThat(reloads.guarding()).isTrue();
        assertThat(reloads.reload().problems()).singleElement().asString().contains("cluster is under way");
        reloads.holdForCluster(false);
        assertThat(reloads.reload().outcome()).isEqualTo(Outcome.OK);
    }
}
