package io.millrace.proxy.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.control.store.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class DefaultStateDirectoryTest {
    private final Path directory;
    private final Path file;
    private final Map<String, String> environment = new HashMap<>();
    private final List<StateDirectory> opened = new ArrayList<>();
    private String node = "{}";

    DefaultStateDirectoryTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        file = Files.createFile(directory.resolve("lb.yaml"));
        environment.put("HOME", directory + "/home");
    }

    @AfterEach
    void stopAll() {
        opened.forEach(StateDirectory::close);
        opened.clear();
    }

    private @Nullable Path open(Path name, @Nullable Path inherited) {
        String text = "node: " + node + "\nlisteners: [ { name: a, bind: ':80', protocol: http, pool: p } ]\n"
                + "pools: [ { name: p, endpoints: [ 10.0.0.1:80 ] } ]";
        NodeConfig config = ((ConfigReader.Valid) ConfigReader.read("lb.yaml", text))
                .config()
                .node();
        StateDirectory state = new DefaultStateDirectory(name, environment).open(config, inherited);
        if (state == null) {
            return null;
        }
        opened.add(state);
        return state.path();
    }

    @Test
    void eachFileHasAPrivateDirectoryBelowTheStateHome() throws IOException {
        Path state = requireNonNull(open(file, null));
        assertThat(state).hasToString(directory + "/home/.local/state/millrace/run" + file);
        assertThat(Files.getPosixFilePermissions(state)).isEqualTo(PosixFilePermissions.fromString("rwx------"));

        environment.put("XDG_STATE_HOME", directory + "/xdg");
        assertThat(open(file, null)).hasToString(directory + "/xdg/millrace/run" + file);
    }

    @Test
    void aLinkKeepsItsDirectoryWhenItsTargetChanges() throws IOException {
        Path current = directory.resolve("current");
        environment.put("PWD", current.toString());
        for (String release : List.of("1", "2")) {
            Files.createFile(Files.createDirectory(directory.resolve(release)).resolve("lb.yaml"));
            Files.deleteIfExists(current);
            Files.createSymbolicLink(current, Path.of(release));
            assertThat(open(current.resolve("./lb.yaml"), null)).asString().endsWith("/current/lb.yaml");
            stopAll();
        }
    }

    @Test
    void aWorkingDirectoryKeepsItsLinksUnlessTheVariableIsStale() throws IOException {
        Path link = Files.createSymbolicLink(
                directory.resolve("current"), Path.of("").toAbsolutePath());
        environment.put("PWD", link.toString());
        assertThat(open(Path.of("pom.xml"), null)).asString().endsWith(link + "/pom.xml");

        environment.put("PWD", directory.toString());
        assertThat(open(Path.of("pom.xml"), null))
                .asString()
                .endsWith(Path.of("pom.xml").toAbsolutePath().toString());
    }

    @Test
    void onlyASuccessorSharesALockedDirectory() {
        Path first = requireNonNull(open(file, null));

        assertThat(open(file, null)).isNull();
        assertThat(open(file, directory.resolve("configured"))).isNull();
        assertThat(open(file, first)).isEqualTo(first);
    }

    @Test
    void thereIsNoneWithoutAHomeOrForAStream() {
        assertThat(open(Path.of("/dev/stdin"), null)).isNull();
        for (String home : List.of("?", file.toString())) {
            environment.put("HOME", home);
            assertThat(open(file, null)).isNull();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @EnabledIfSystemProperty(named = "user.name", matches = "root")
    void nothingIsCreatedOrTrustedBelowADirectoryOfAnotherUser() throws IOException {
        Path home = Files.createDirectory(directory.resolve("home"));
        Files.setAttribute(home, "unix:uid", 4711);
        assertThat(open(file, null)).isNull();
        assertThat(home).isEmptyDirectory();

        Files.createDirectories(Path.of(home + "/.local/state/millrace/run" + file));
        assertThat(open(file, null)).isNull();

        Path link = Files.createSymbolicLink(directory.resolve("link"), home.resolve(".local/state"));
        environment.put("XDG_STATE_HOME", link.toString());
        assertThat(open(file, null)).isNull();
    }

    @Test
    void theFileOrTheEnvironmentTurnsItOff() {
        for (String setting : List.of("off", "elsewhere")) {
            node = "{ state-dir: " + setting + " }";
            assertThat(open(file, null)).isNull();
        }
        node = "{}";
        environment.put("MILLRACE_STATE_DIR", "");
        assertThat(open(file, null)).isNull();
        assertThat(directory.resolve("home")).doesNotExist();
    }
}
