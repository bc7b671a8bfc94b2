package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.schema.ConfigSchema;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MainTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @TempDir
    private Path folder;

    @Test
    void saysThatAGoodConfigurationIsFine() {
        String example = Path.of("..", "examples", "millrace.yaml").toString();
        assertThat(millrace("check", example)).isEqualTo(0);
        assertThat(out)
                .hasToString(example + ": fine, listeners 2, pools 2, endpoints 7, pools with overload control 1\n");
        assertThat(err).hasToString("");
    }

    @Test
    void listsEveryProblemOfABadConfigurationInOneBlock() throws IOException {
        Path bad = Files.writeString(folder.resolve("bad.yaml"), "listeners: []\npools: 5\n");
        assertThat(millrace("check", bad.toString())).isEqualTo(2);
        assertThat(out).hasToString("");
        assertThat(err)
                .hasToString("millrace: the configuration cannot be used:\n"
                        + "  " + bad + ":1:12: listeners: empty list (expected: a list of 1..1000 listeners)\n"
                        + "  " + bad + ":2:8: pools: wrong type, number \"5\" (expected: a list of 1..20000 pools)\n");
    }

    @Test
    void listsProblemsWithFilesOfCertificatesInTheSameBlock() throws IOException {
        Path file = Files.writeString(folder.resolve("tls.yaml"), """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    pool: p
                    tls: { certificates: [ { certificate: a.pem, key: a.key } ] }
                pools: [ { name: p, zones: [ { name: z, endpoints: [ 127.0.0.1:1 ] } ] } ]
                """);
        Certificates.write(folder, "a", Certificates.ecdsa("a.example"));
        assertThat(millrace("check", file.toString())).isZero();
        Files.setPosixFilePermissions(folder.resolve("a.key"), PosixFilePermissions.fromString("rw-r--r--"));
        assertThat(millrace("check", file.toString())).isZero();
        assertThat(err.toString())
                .startsWith("millrace: warning: ")
                .contains(folder + "/a.key")
                .hasLineCount(1);
        Files.delete(folder.resolve("a.pem"));
        Files.writeString(folder.resolve("a.key"), "no key");
        err.getBuffer().setLength(0);
        assertThat(millrace("check", file.toString())).isEqualTo(2);
        assertThat(err.toString().lines())
                .satisfiesExactly(
                        title -> assertThat(title).isEqualTo("millrace: the configuration cannot be used:"),
                        chain -> assertThat(chain)
                                .startsWith("  " + file + ":6:43: listeners[0].tls.certificates[0].certificate: "
                                        + folder + "/a.pem"),
                        key -> assertThat(key)
                                .startsWith("  " + file + ":6:55: listeners[0].tls.certificates[0].key: " + folder
                                        + "/a.key"));
    }

    @Test
    void listsProblemsOfTheTextAndOfTheFilesThatItNamesTogether() throws IOException {
        Path file = Files.writeString(folder.resolve("both.yaml"), """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    pool: nowhere
                    tls:
                      certificates: [ { certificate: a.pem, key: a.key }, { key: none.pem }, { certificate: b.pem, key: [] } ]
                      client-auth: { mode: sometimes, ca: clients.pem }
                pools:
                  - { name: p, tls: { ca: ca.pem }, zones: [ { name: z, endpoints: [ 127.0.0.1:1 ] } ] }
                """);
        assertThat(millrace("check", file.toString())).isEqualTo(2);
        assertThat(err.toString())
                .contains("listeners[0].pool: ")
                .contains("listeners[0].tls.certificates[1]: missing key")
                .contains("listeners[0].tls.client-auth.mode: ")
                .contains("listeners[0].tls.certificates[0].certificate: " + folder + "/a.pem: there is no such file")
                .contains("listeners[0].tls.certificates[0].key: " + folder + "/a.key: there is no such file")
                .contains("listeners[0].tls.client-auth.ca: " + folder + "/clients.pem: there is no such file")
                .contains("pools[0].tls.ca: " + folder + "/ca.pem: there is no such file")
                .doesNotContain("none.pem", "b.pem");
    }

    @Test
    void refusesAFileThatIsNotThereWithoutAStackTrace() {
        assertThat(millrace("check", "/nowhere/lb.yaml")).isEqualTo(2);
        assertThat(err)
                .hasToString("millrace: the configuration cannot be used:\n"
                        + "  /nowhere/lb.yaml: no such file (expected: a configuration file)\n");
    }

    @Test
    void printsTheVersionsOfWhatIsRunning() {
        assertThat(millrace("version")).isEqualTo(0);
        assertThat(out.toString().lines())
                .satisfiesExactly(
                        line -> assertThat(line).matches("Millrace \\d+\\.\\d+\\.\\d+(-SNAPSHOT)?"),
                        line -> assertThat(line).startsWith("Java " + Runtime.version()),
                        line -> assertThat(line).matches("Netty \\d+\\.\\d+\\.\\d+\\.Final"),
                        line -> assertThat(line).matches("Commit ([0-9a-f]{8,}(-dirty)?|unknown)"));
    }

    @ParameterizedTest
    @CsvSource({
        "true, run lb.yaml",
        "true, run @lb.yaml",
        "false, run --help",
        "false, run",
        "false, run lb.yaml other.yaml",
        "false, check lb.yaml",
        "false, ''"
    })
    void takesTheShortWayOnlyToRunAFile(boolean shortWay, String line) {
        assertThat(Main.isPlainRun(line.split(" "))).isEqualTo(shortWay);
    }

    @Test
    void printsTheSchemaAndNothingElse() {
        assertThat(millrace("schema")).isEqualTo(0);
        assertThat(out).hasToString(ConfigSchema.json(ConfigSpec.ROOT));
    }

    @Test
    void explainsItselfWhenAskedTo() {
        assertThat(millrace("--help")).isEqualTo(0);
        assertThat(out.toString()).contains("run", "check", "schema", "version");
    }

    @Test
    void refusesACommandLineItDoesNotUnderstand() {
        assertThat(millrace()).isEqualTo(2);
        assertThat(err.toString()).startsWith("millrace: no command\n").contains("Usage: millrace");
        assertThat(millrace("chekc")).isEqualTo(2);
        assertThat(err.toString()).contains("chekc").contains("Did you mean");
        assertThat(millrace("check")).isEqualTo(2);
        assertThat(err.toString()).contains("Missing required parameter: 'FILE'");
        assertThat(millrace("check", "a", "b")).isEqualTo(2);
        assertThat(millrace("check", "--fast", "a")).isEqualTo(2);
        assertThat(err.toString()).doesNotContain("\tat ");
    }

    @ParameterizedTest
    @CsvSource({
        "ctl disable, ctl maintain TARGET",
        "ctl disable server web/a, ctl maintain TARGET",
        "ctl enable web/a, ctl restore TARGET",
        "ctl show stat, ctl status",
        "ctl gtm disable eu, ctl gtm offline TARGET",
        "reload, millrace ctl reload",
        "-s reload, millrace ctl reload",
        "-c -f lb.yaml, millrace check FILE",
        "stop, SIGTERM"
    })
    void namesItsOwnCommandForAHabitFromHaproxyOrNginx(String line, String advice) {
        assertThat(millrace(line.split(" "))).isEqualTo(2);
        assertThat(err.toString().lines().skip(1).findFirst().orElseThrow()).contains(advice);
        assertThat(err.toString()).doesNotContain("Did you mean");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ctl", "ctl --help status", "ctl statsu pools", "ctl --address status"})
    void aListOfCommandsIsCompleteWhicheverTheArgumentsName(String arguments) {
        StringWriter both = new StringWriter();
        Commands.execute(new PrintWriter(both), new PrintWriter(both), arguments.split(" ", -1));

        assertThat(both.toString()).contains("  status ", "  drain ", "  test-alarm ", "  capacity ");
    }

    @Test
    void refusesAPathThatCannotBeOne() {
        assertThat(millrace("check", "a\0b")).isEqualTo(2);
        assertThat(err.toString()).doesNotContain("\tat ");
    }

    @Test
    void takesAnAtSignForPartOfAName() {
        assertThat(millrace("check", "@lb.yaml")).isEqualTo(2);
        assertThat(err.toString()).contains("@lb.yaml: no such file");
    }

    private int millrace(String... args) {
        return Commands.execute(new PrintWriter(out, true), new PrintWriter(err, true), args);
    }
}
