package io.millrace.proxy.feature.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.Commands;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ImportCommandTest {

    private static final String KEEPALIVED = """
            vrrp_instance web {
                interface eth0
                virtual_router_id 51
                garp_master_delay 1
                virtual_ipaddress { 192.0.2.10 }
            }
            """;

    private record Run(int exitCode, String out, String err) {}

    @TempDir
    Path directory;

    private static Run millrace(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode = Commands.execute(new PrintWriter(out, true), new PrintWriter(err, true), args);
        return new Run(exitCode, out.toString(), err.toString());
    }

    private String file(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text).toString();
    }

    private Run check(String yaml) throws IOException {
        return millrace("check", file("millrace.yaml", yaml));
    }

    @Test
    void writesYamlThatPassesCheckAndEndsTheReportWithTheCounts() throws IOException {
        Run run = millrace("import", file("lb", KEEPALIVED));
        assertThat(run.exitCode()).isZero();
        assertThat(run.err())
                .contains("garp_master_delay")
                .endsWith("6 directives: 4 translated, 1 translated with a difference, 1 ignored, 0 refused\n");
        assertThat(run.out()).contains("# lb:1 vrrp_instance: ");
        assertThat(check(run.out()).exitCode()).isZero();
    }

    @Test
    void anUnknownDirectiveFailsCheckUntilAPersonResolvesIt() throws IOException {
        Run run = millrace("import", file("lb", KEEPALIVED + "only_for_staff hunter2\n"));
        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("lb:7 only_for_staff: not known").endsWith("1 refused\n");
        assertThat(run.out() + run.err()).doesNotContain("hunter2");
        Run refused = check(run.out());
        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(refused.err()).contains("could guard access");
        assertThat(check(run.out().replaceFirst("unresolved-import:\n.*\n", "")).exitCode())
                .isZero();
    }

    @Test
    void lineEndsAndByteOrderMarksChangeNothing() throws IOException {
        Run plain = millrace("import", file("lb", KEEPALIVED));
        assertThat(millrace("import", file("lb", "\ufeff" + KEEPALIVED.replace("\n", "\r\n"))))
                .isEqualTo(plain);
        Path wide = Files.writeString(directory.resolve("lb"), "\ufeff" + KEEPALIVED, StandardCharsets.UTF_16LE);
        assertThat(millrace("import", wide.toString()).err()).contains("is not a text file in UTF-8");
    }

    @Test
    void textFromTheSourceCannotEndACommentOrControlTheTerminal() throws IOException {
        Run run = millrace("import", file("a\nadmin: {}\u001b[2J", KEEPALIVED));
        assertThat(run.out() + run.err()).contains("a?admin: {}?[2J:1").doesNotContain("\u001b");
        assertThat(check(run.out()).exitCode()).isZero();
    }

    @Test
    void badInputGetsOneLineAndNoOutput() throws IOException {
        try (RandomAccessFile huge =
                new RandomAccessFile(directory.resolve("huge").toFile(), "rw")) {
            huge.setLength(1L << 32);
        }
        Map<String, String> errors = Map.of(
                file("empty", ""), "does not look like a configuration",
                file("own.yaml", "listeners:\n  - { name: web }\n"), "does not look like a configuration",
                file("program", "ELF\0\0"), "is not a text file",
                file("open", "vrrp_instance a {\n"), "open:1: this block is not closed",
                file("loop", KEEPALIVED + "include loop\n"), "loop:7: include loop",
                directory.resolve("huge").toString(), "larger than 16 MiB",
                directory.resolve("missing").toString(), "no such file",
                directory.toString(), "is a directory");
        errors.forEach((path, error) -> {
            Run run = millrace("import", path);
            assertThat(run.exitCode()).as(path).isEqualTo(2);
            assertThat(run.out()).isEmpty();
            assertThat(run.err()).contains(error).hasLineCount(1);
        });
    }

    @Test
    void theReportStartsWithWhatNeedsActionAndLinksToWhatAlwaysDiffers() throws IOException {
        Run run = millrace("import", file("site", """
                server {
                    sendfile on;
                    access_log /var/log/site.log;
                    location / { return 444; }
                    listen 8443 ssl;
                    only_for_staff on;
                }
                """));
        assertThat(run.err())
                .startsWith("Refused, and could guard access")
                .containsSubsequence(
                        "only_for_staff", "To do before you switch:", "site:5 listen", "Ignored", "sendfile")
                .containsOnlyOnce("MIGRATING.md#what-always-differs")
                .doesNotContain("access_log");
    }

    @Test
    void namesLineEndsThatWouldHideDirectives() throws IOException {
        for (String source : new String[] {
            "# site\nserver { listen 80; }\n", "allow ::1;\n# others\ndeny all;\n", "listen a\n bind :80\n", KEEPALIVED
        }) {
            Run run = millrace("import", file("lb", source.replace('\n', '\r') + "\n"));
            assertThat(run.exitCode()).isEqualTo(2);
            assertThat(run.err()).contains("lb has CR line ends");
            assertThat(millrace("import", file("lb", source.replace('\n', '\u0085')))
                            .err())
                    .contains("U+0085 line ends");
        }
        assertThat(millrace("import", file("lb", "server {\rlisten 80;\rreturn 204;\r}\r"))
                        .exitCode())
                .isZero();
    }

    @Test
    void fromNamesTheSyntax() throws IOException {
        String vague = file("vague", "static_routes {\n}\n");
        assertThat(millrace("import", vague).err()).contains("--from");
        assertThat(millrace("import", "--from", "keepalived", vague).err()).contains("static_routes: Millrace has no");
        assertThat(millrace("import", "--from", "envoy", vague).err()).contains("unknown syntax envoy");
    }
}
