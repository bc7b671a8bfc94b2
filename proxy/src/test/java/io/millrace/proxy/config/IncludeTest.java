package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.cli.Commands;
import io.millrace.proxy.config.include.IncludedFile;
import io.millrace.proxy.config.schema.FileLimits;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class IncludeTest {
    private static final String MAIN = """
            include: [ sites/* ]
            listeners:
              - { name: web, bind: 8080, protocol: http }
            """;

    @TempDir
    private Path directory;

    private Path main;

    @BeforeEach
    void writeOneSite() throws IOException {
        main = write("main.yaml", MAIN);
        write("sites/a.yaml", site("a"));
    }

    private static String site(String name) {
        return """
                listeners: [ { name: web, routes: [ { name: N, match: { host: N.test }, pool: N } ] } ]
                pools: [ { name: N, endpoints: 127.0.0.1:9001 } ]
                """.replace("N", name);
    }

    private Path write(String name, String text) throws IOException {
        Files.createDirectories(directory.resolve(name).getParent());
        return Files.writeString(directory.resolve(name), text);
    }

    private ConfigReader.Valid valid() {
        ConfigReader.Result result = ConfigReader.readFile(main);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return (ConfigReader.Valid) result;
    }

    private List<String> lines(List<ConfigProblem> problems) {
        return problems.stream()
                .map(problem -> problem.toString().replace(directory + "/", ""))
                .toList();
    }

    private List<String> problems() {
        return lines(((ConfigReader.Invalid) ConfigReader.readFile(main)).problems());
    }

    @Test
    void theManualsExampleIsExplainedWithItsFileAndLine() throws IOException {
        String page = Files.readString(Path.of("../docs/operate/INCLUDE.md"));
        for (MatchResult file : Pattern.compile("(?s)```yaml\n(# (\\S+)\n.*?)```")
                .matcher(page)
                .results()
                .toList()) {
            write(file.group(2), file.group(1));
        }
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        Commands.execute(out, out, "check", directory + "/millrace.yaml", "--explain", "http://shop.example.com:8080/");
        assertThat(text.toString())
                .contains("included files 2", "sites/shop.yaml:5)")
                .doesNotContain("warning");
    }

    @Test
    void readsEachFileOnceInOrderAndSkipsWhatIsNoSite() throws IOException {
        write("main.yaml", MAIN.replace("sites/*", "sites/z.yaml, sites/*, '*.yaml', '*/*/site.yaml'"));
        write("sites/z.yaml", site("z"));
        write("sites/empty.yaml", "# later\n");
        write("sites/deep/site.yaml", "x-none: &none []\npools: *none\nlisteners:\n");
        write("sites/..data/b.yaml", site("b"));
        Files.createSymbolicLink(directory.resolve("sites/b.yaml"), Path.of("..data/b.yaml"));
        Files.createSymbolicLink(directory.resolve("sites/c.yaml"), Path.of("a.yaml"));
        for (String leftover : List.of(".#a.yaml", "#a.yaml#", "a.yaml~", "a.yaml.dpkg-old", "a.bak")) {
            write("sites/" + leftover, "[");
        }
        assertThat(valid().text().included())
                .extracting(IncludedFile::name)
                .containsExactly(
                        "sites/z.yaml", "sites/a.yaml", "sites/b.yaml", "sites/empty.yaml", "sites/deep/site.yaml");
        assertThat(valid().config().listeners().get(0).routes())
                .extracting(RouteConfig::name)
                .containsExactly("z", "a", "b");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            pools: ]                                                              | not YAML
            pools: [ { name: b, endpoints: 127.0.0.1:1, balance: x } ]            | pools[0].balance: unknown value
            pools: &p [ { name: &n a, endpoints: 127.0.0.1:1 } ]                  | first on line 2 of sites/a.yaml
            { pools: [], pools: [] }                                              | duplicate key
            admin: {}                                                             | other keys belong in main.yaml
            include: more.yaml                                                    | other keys belong in main.yaml
            a-secret                                                              | wrong type (expected: keys listeners, pools)
            listeners: { name: web, bind: 81, protocol: http, pool: a }           | line 3 of main.yaml; to add routes
            listeners: { name: b, bind: 8080, protocol: http, pool: a }           | taken on line 3 of main.yaml
            listeners: { name: wbe, routes: { pool: a } }                         | did you mean "web"
            listeners: { name: web, max-body: 1k }                                | the listener on line 3 of main.yaml
            listeners: { name: web, tls: { hsts: on } }                           | the listener on line 3 of main.yaml
            listeners: { name: web, tls: { certificates: a.pem } }                | https or tls on line 3 of main.yaml
            listeners: [ { name: web, routes: [ { pool: x } ] } ]                 | listeners[0].routes[0].pool: unknown pool
            listeners: { name: web, routes: { name: a, pool: a } }                | first on line 1 of sites/a.yaml
            listeners: { name: web, routes: { match: { host: a.test }, pool: a } } | first on line 1 of sites/a.yaml
            """)
    void aProblemNamesItsFileAndAClashBoth(String text, String message) throws IOException {
        write("sites/b.yaml", "\n\n\n" + text);
        assertThat(problems())
                .singleElement()
                .asString()
                .startsWith("sites/b.yaml:4:")
                .contains(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            gone.yaml   | cannot read gone.yaml: no such file
            site/*.yaml | cannot read site: no such file
            broken*     | broken link
            sites       | sites is not a regular file
            /dev/null   | not a regular file
            sites/**    | recursive pattern
            sites/[     | not a pattern
            """)
    void refusesWhatCannotBeIncluded(String pattern, String message) throws IOException {
        Files.createSymbolicLink(directory.resolve("broken"), Path.of("gone"));
        write("main.yaml", MAIN.replace("sites/*", "'" + pattern + "'"));
        assertThat(problems())
                .singleElement()
                .asString()
                .startsWith("main.yaml:1:12: include[0]")
                .contains(message);
    }

    @Test
    void routesClashWithAPoolAndWarnWhenShadowed() throws IOException {
        write("main.yaml", MAIN.replace("http", "http, pool: a"));
        assertThat(problems()).singleElement().asString().contains("sites/a.yaml:1:", "line 3 of main.yaml");
        write("main.yaml", MAIN.replace("http", "http, route-order: file, routes: [ { pool: a } ]"));
        assertThat(lines(valid().warnings()))
                .singleElement()
                .asString()
                .contains("sites/a.yaml:1:", "routes[0] on line 3 of main.yaml");
    }

    @Test
    void aPathThatSeemsToStartAtItsSiteIsReported() throws IOException {
        String site = "listeners: { name: web, routes: { static: { root: '%s' } } }";
        for (String root : List.of(".", "./", "..")) {
            write("sites/b.yaml", site.formatted(root));
            assertThat(problems()).singleElement().asString().contains("sites/b.yaml:1:", "start at the main file");
        }
        write("public/index.html", "main");
        for (String root : List.of(directory.toString(), "public")) {
            write("sites/b.yaml", site.formatted(root));
            assertThat(valid().warnings()).isEmpty();
        }
        write("sites/public/index.html", "site");
        assertThat(lines(valid().warnings())).singleElement().asString().contains("is public, not sites/public");
    }

    @Test
    void aRefusedAdditionCausesNoFalseProblemInTheMainFile() throws IOException {
        write("main.yaml", MAIN.replace("http", "https"));
        write("sites/b.yaml", "listeners: { name: web, tls: { certificates: b.pem, client-auth: { ca: ca.pem } } }");
        assertThat(problems()).singleElement().asString().contains("sites/b.yaml:1:", "client-auth");
    }

    @Test
    void hintsAtQuotesForAPatternAndAtTheMainFileForASite() throws IOException {
        write("main.yaml", MAIN.replace("*", "*.{yaml,yml}"));
        assertThat(problems()).singleElement().asString().contains("a pattern with { } inside [ ] needs quotes");
        for (String text : List.of(site("a"), "pools: { name: a, endpoints: 127.0.0.1:1 }")) {
            main = write("sites/a.yaml", text);
            assertThat(problems().get(0)).contains("expected: the main file");
        }
    }

    @Test
    void sitesAddCertificatesAndAcmeNames() throws IOException {
        write("main.yaml", MAIN.replace("http", "https") + "acme: { accept-terms: true }\nnode: { state-dir: s }");
        write("sites/b.yaml", "listeners: { name: web, tls: { certificates: all.pem, acme: true } }");
        write("sites/c.yaml", "listeners: { name: web, tls: { certificates: [ c.pem, all.pem ], acme: c.test } }");
        TlsConfig tls = valid().config().listeners().get(0).tls();
        assertThat(tls.certificates())
                .extracting(files -> files.chain().path())
                .containsExactly(directory.resolve("all.pem"), directory.resolve("c.pem"));
        assertThat(tls.certificates().get(1).chain().origin().spot().file()).endsWith("sites/c.yaml");
        assertThat(tls.managed().names()).containsExactlyInAnyOrder("a.test", "c.test");
        write("sites/b.yaml", "listeners: { name: web, tls: { acme: off } }");
        assertThat(problems()).singleElement().asString().contains("sites/c.yaml:1:", "off on line 1 of sites/b.yaml");
    }

    @Test
    void expandsVariablesInPatternsAndNames() throws IOException {
        write("sites/z.yaml", "listeners: { name: '${NAME}', bind: 80, protocol: http }");
        byte[] text = "include: ${SITES}/*.yaml".getBytes(StandardCharsets.UTF_8);
        assertThat(ConfigReader.read("main.yaml", text, Map.of("SITES", directory + "/sites", "NAME", "web")))
                .isInstanceOf(ConfigReader.Valid.class);
    }

    @Test
    void theHashCoversEveryFileButNotTheirDirectory() throws IOException {
        String hash = valid().text().sha256();
        main = write("copy [1]/main.yaml", MAIN);
        write("copy [1]/sites/a.yaml", site("a"));
        assertThat(valid().text().sha256()).isEqualTo(hash);
        write("copy [1]/sites/a.yaml", site("b"));
        assertThat(valid().text().sha256()).isNotEqualTo(hash);
    }

    @Test
    @Tag("config")
    void theFilesShareTheLimits() throws IOException {
        List<String> names = List.of("sites/b.yaml", "sites/c.yaml");
        for (String name : names) {
            write(name, "x-a: [" + "a,".repeat(FileLimits.values() / 2) + "]");
        }
        assertThat(problems()).singleElement().asString().contains("sites/c.yaml:1:", "too many values");
        for (String name : names) {
            try (RandomAccessFile file =
                    new RandomAccessFile(directory.resolve(name).toFile(), "rw")) {
                file.setLength(FileLimits.bytes() / 2);
            }
        }
        assertThat(problems()).singleElement().asString().contains("up to sites/c.yaml, is larger than");
    }

    @Test
    void randomShapesAreReadOrRefusedAtALine() throws IOException {
        String[] shapes = {
            "~",
            "[]",
            "{}",
            "*r",
            "[ *r ]",
            "on",
            "!t x",
            "{ [a]: b }",
            "{ pool: a }",
            "[ ?, ? ]",
            "{ name: web, routes: ? }",
            "{ name: web, tls: ? }",
            "{ name: ? }",
            "{ certificates: ?, acme: ? }",
            "{ name: web, bind: 1, protocol: https, tls: ?, routes: ? }"
        };
        int accepted = 0;
        Random random = new Random(1);
        for (int i = 0; i < 300; i++) {
            String text = "&r { listeners: [ ?, { name: web, tls: ? } ] }";
            text = i % 2 == 0 ? text : "&r { listeners: ? }";
            while (text.contains("?")) {
                text = text.replaceFirst("\\?", shapes[random.nextInt(shapes.length)] + " ");
            }
            write("sites/b.yaml", text);
            if (ConfigReader.readFile(main) instanceof ConfigReader.Invalid invalid) {
                assertThat(lines(invalid.problems())).as(text).allMatch(line -> line.startsWith("sites/b.yaml:1:"));
            } else {
                assertThat(valid().text().withoutSecrets()).as(text).containsKey("pools");
                accepted++;
            }
        }
        assertThat(accepted).isPositive();
    }
}
