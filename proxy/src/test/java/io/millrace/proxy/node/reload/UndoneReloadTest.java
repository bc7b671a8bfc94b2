package io.millrace.proxy.node.reload;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.transfer.Inheritance;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Before each test, a guard reverts a change of an included file from the pool "good" to "bad". */
@NullMarked
class UndoneReloadTest {
    private final FakeReloadHost host = new FakeReloadHost();
    private final Path directory;
    private final Path file;
    private final Path stored;
    private StateDirectory state;
    private Reloads reloads;

    UndoneReloadTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        file = Files.writeString(directory.resolve("lb.yaml"), "node: { state-dir: state }\ninclude: [ site.yaml ]");
        stored = directory.resolve("state/undone.json");
        state = new StateDirectory(directory.resolve("state"));
        write("good");
        reloads = restart();
        write("bad");
        reloads.reload(Duration.ofSeconds(30));
        host.sinceReload = new FailureCount(100, 100);
        host.pass(1);
    }

    @AfterEach
    void stop() {
        state.close();
    }

    private void write(String pool) throws IOException {
        Files.writeString(directory.resolve(pool + ".html"), "sorry");
        Files.writeString(directory.resolve("site.yaml"), """
                listeners:
                  - { name: web, bind: 127.0.0.1:80, protocol: http, pool: POOL, error-pages: { 503: POOL.html } }
                pools: [ { name: POOL, endpoints: [ 10.0.0.1:80 ] } ]
                """.replace("POOL", pool));
    }

    private ConfigReader.Result choose() {
        return UndoneReload.choose(file, ConfigReader.readFile(file), null);
    }

    private Reloads restart() {
        state.close();
        state = new StateDirectory(state.path());
        state.takeOver();
        return start(Inheritance.none());
    }

    private Reloads start(Inheritance inheritance) {
        ConfigReader.Result chosen = choose();
        assertThat(chosen).isInstanceOf(ConfigReader.Valid.class);
        Reloads started = new Reloads(file, (ConfigReader.Valid) chosen, next -> {}, host, new SimpleMeterRegistry());
        started.storeIn(state, inheritance);
        return started;
    }

    private String poolAfterRestart() {
        reloads = restart();
        return reloads.running().config().pools().getFirst().name();
    }

    @Test
    void anAccessFileStaysRolledBackUntilItIsWrittenAgain() throws IOException {
        Path list = Files.writeString(directory.resolve("allowed.txt"), "192.0.2.1");
        Path site = directory.resolve("site.yaml");
        Files.writeString(site, Files.readString(site).replace("http,", "http, access: { allow-file: allowed.txt },"));
        reloads = restart();
        Files.writeString(list, "192.0.2.2\n192.0.2.3");
        reloads.reload();
        reloads.rollBack(false, "by hand");

        assertThat(restart().running().text().accessFiles().getFirst().size()).isOne();
        Files.setLastModifiedTime(list, FileTime.fromMillis(0));
        assertThat(restart().running().text().accessFiles().getFirst().size()).isEqualTo(2);
    }

    @Test
    void everyStartUsesTheActiveConfigurationAndSaysWhy() throws IOException {
        assertThat(Files.getPosixFilePermissions(stored)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(poolAfterRestart()).isEqualTo("good");
        assertThat(poolAfterRestart()).isEqualTo("good");
        assertThat(reloads.status().undone()).contains("listener web: 100 of 100");
        assertThat(reloads.status().fileDiffers()).isTrue();
    }

    @Test
    void aReloadEndsItUntilTheNextRollback() {
        assertThat(poolAfterRestart()).isEqualTo("good");
        reloads.reload(Duration.ZERO);
        assertThat(stored).doesNotExist();
        reloads.rollBack(false, "by ann");
        assertThat(poolAfterRestart()).isEqualTo("good");
        reloads.reload(Duration.ZERO);
        assertThat(poolAfterRestart()).isEqualTo("bad");
    }

    @Test
    void aStartWithAnotherFileEndsIt() throws IOException {
        write("other");
        assertThat(poolAfterRestart()).isEqualTo("other");
        write("bad");
        assertThat(poolAfterRestart()).isEqualTo("bad");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lb.yaml", "site.yaml"})
    void aFileThatIsWrittenAgainIsANewDeployment(String name) throws IOException {
        Files.delete(directory.resolve("good.html"));
        Path touched = directory.resolve(name);
        Files.setLastModifiedTime(
                touched,
                FileTime.from(Files.getLastModifiedTime(touched).toInstant().plusSeconds(1)));
        assertThat(poolAfterRestart()).isEqualTo("bad");
        assertThat(stored).doesNotExist();
    }

    @Test
    void aSuccessorWithTheRestoredFileEndsItOnceItOwnsTheDirectory() throws IOException {
        write("good");
        state.close();
        state = new StateDirectory(state.path());
        Inheritance inheritance = Inheritance.of(List.of());
        inheritance.onceReleased(state::takeOver);

        assertThat(start(inheritance).status().undone()).isNull();
        assertThat(stored).exists();
        inheritance.release();
        assertThat(stored).doesNotExist();
    }

    @Test
    void anotherInvalidFileIsRefusedAndEndsNothing() throws IOException {
        Path site = directory.resolve("site.yaml");
        Path aside = Files.move(site, directory.resolve("aside"));
        write("not a name");
        assertThat(choose()).isInstanceOf(ConfigReader.Invalid.class);
        reloads.reload();
        Files.move(aside, site, StandardCopyOption.REPLACE_EXISTING);
        assertThat(poolAfterRestart()).isEqualTo("good");
    }

    @Test
    void theUndoneFileNeedNotBeUsableAnyMore() throws IOException {
        Files.delete(directory.resolve("bad.html"));
        assertThat(ConfigReader.readFile(file)).isInstanceOf(ConfigReader.Invalid.class);
        assertThat(poolAfterRestart()).isEqualTo("good");
    }

    @Test
    void theUndoneFileIsNoFallbackForAStoredConfigurationThatCannotBeUsed() throws IOException {
        Files.delete(directory.resolve("good.html"));
        assertThat(choose()).isInstanceOf(ConfigReader.Invalid.class).asString().contains("good.html");
    }

    @Test
    void aRecordOfAnotherVersionIsSetAsideAndListed() throws IOException {
        Files.writeString(stored, Files.readString(stored).replace("\"version\":1", "\"version\":2"));
        assertThat(poolAfterRestart()).isEqualTo("bad");
        assertThat(state.problems()).singleElement().asString().contains("format version 2");
    }

    @Test
    void aWriteThatFailedIsNotRetriedAfterAReload() throws IOException {
        reloads.reload(Duration.ZERO);
        Path obstacle = Files.createDirectories(directory.resolve("state/undone.json.tmp/in-the-way"));
        reloads.rollBack(false, "by ann");
        assertThat(state.problems()).singleElement().asString().contains("undone.json");
        Files.delete(obstacle);
        reloads.reload(Duration.ZERO);
        assertThat(poolAfterRestart()).isEqualTo("bad");
    }
}
