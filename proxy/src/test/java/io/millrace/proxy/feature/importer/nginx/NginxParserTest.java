package io.millrace.proxy.feature.importer.nginx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.SourceFiles;
import io.millrace.proxy.feature.importer.core.Translation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NginxParserTest {

    private static final String CHARACTERS = "ab/.*~ \t\n;{}#\"'\\()=é";

    @TempDir
    Path directory;

    @Test
    void randomTreesSurviveAnyQuotingAndLayout() throws ImportException {
        for (int seed = 0; seed < 200; seed++) {
            StringBuilder text = new StringBuilder();
            String expected = writeRandomBlock(new Random(seed), text, 0);
            assertThat(outline(parse(text.toString(), Map.of())))
                    .as("seed %d: %s", seed, text)
                    .isEqualTo(expected);
        }
    }

    @Test
    void randomTextIsParsedOrRefusedWithItsLine() {
        int accepted = 0;
        for (int seed = 0; seed < 1000; seed++) {
            Random random = new Random(seed);
            String text =
                    pick(random, List.of("", "a ", "x_by_lua_block {")) + randomText(random, CHARACTERS + "$-[]", 20);
            try {
                assertThat(parse(text, Map.of()))
                        .as("seed %d", seed)
                        .allMatch(each -> each.name().matches("\\w+"));
                accepted++;
            } catch (ImportException refused) {
                assertThat(refused).as("seed %d", seed).hasMessageMatching("nginx.conf:[0-9]+: .*");
            }
        }
        assertThat(accepted).isBetween(10, 990);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            a ${b}c x#y z};                            | a[${b}c, x#y, z}]:1
            if ($a = "") { }                           | if[($a, =, , )]:1{}
            a \\.php$ "\\\\d";                         | a[\\.php$, \\d]:1
            a_by_lua_block { t = {"}"} --[[ } ]] } b;  | a_by_lua_block[]:1b[]:1
            map $a $b { secret 1; }                    | map[$a, $b]:1{entry[secret, 1]:1}
            listen $PORT ${OTHER} {{ site.name }} $HOST; | listen[81, ${OTHER}, ${SITE_NAME}, $host]:1
            proxy_set_header X ${PORT};                | proxy_set_header[X, ${PORT}]:1
            """)
    void wordsFollowNginxAndEnvsubst(String text, String expected) throws ImportException {
        assertThat(outline(parse(text, Map.of("PORT", "81")))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            a { b c }    | does not end with ;
            a { b;       | not closed with }
            a; }         | unexpected }
            a "b;        | a quote is not closed
            a "b"c;      | after a closing quote
            {% if a %}   | template
            <html> a;    | not a directive
            """)
    void aSyntaxErrorIsNamed(String text, String problem) {
        assertThatThrownBy(() -> parse(text, Map.of()))
                .hasMessageStartingWith("nginx.conf:1: ")
                .hasMessageContaining(problem);
    }

    @Test
    void depthAndWordLengthAreLimited() {
        assertThatThrownBy(() -> parse("a {".repeat(1000), Map.of())).hasMessageContaining("levels of blocks");
        assertThatThrownBy(() -> parse("a " + "b".repeat(5000) + ";", Map.of()))
                .hasMessageContaining("a word of more than");
    }

    @Test
    void aCopiedTreeIsReadInPlaceOfTheInstalledOne() throws IOException, ImportException {
        Files.createDirectories(directory.resolve("sites-enabled"));
        Files.writeString(directory.resolve("sites-enabled/b"), "\ufeffsecond;\r\ninclude common;\r\n");
        Files.writeString(directory.resolve("sites-enabled/a"), "first;");
        Files.writeString(directory.resolve("common"), "shared;");

        assertThat(outline(parse("include /etc/nginx/sites-enabled/*;", Map.of())))
                .isEqualTo("include[/etc/nginx/sites-enabled/*]:1first[]:1second[]:1include[common]:2shared[]:1");
    }

    @Test
    void anIncludeLoopIsAnError() throws IOException {
        Files.writeString(directory.resolve("loop"), "include loop;");

        assertThatThrownBy(() -> parse("include loop;", Map.of())).hasMessageContaining("include loop");
    }

    @Test
    void theOutputOfNginxTHasItsOwnFiles() throws ImportException {
        List<Directive> directives = parse("""
                nginx: the configuration file /srv/n/nginx.conf syntax is ok
                # configuration file /srv/n/nginx.conf:
                http { include conf.d/*.conf; }

                # configuration file /srv/n/conf.d/a.conf:

                server {}
                """, Map.of());

        assertThat(directives.get(0).children("server"))
                .extracting(Directive::place)
                .containsExactly("/srv/n/conf.d/a.conf:2");
    }

    private List<Directive> parse(String text, Map<String, String> environment) throws ImportException {
        Path file = text.startsWith("include") ? directory.resolve("nginx.conf") : Path.of("nginx.conf");
        return NginxFiles.parse(new SourceFile(file, text), new Translation(new SourceFiles(), environment));
    }

    private static String outline(List<Directive> directives) {
        return directives.stream()
                .map(each -> each.name() + each.args() + ":" + each.line()
                        + (each.hasBlock() ? "{" + outline(each.children()) + "}" : ""))
                .collect(Collectors.joining());
    }

    /** Returns the outline of what it wrote. */
    private static String writeRandomBlock(Random random, StringBuilder text, int depth) {
        StringBuilder outline = new StringBuilder();
        for (int count = random.nextInt(4); count > 0; count--) {
            text.append(blank(random));
            long line = 1 + text.chars().filter(character -> character == '\n').count();
            List<String> args = Stream.generate(() -> randomText(random, CHARACTERS, 6))
                    .limit(random.nextInt(4))
                    .toList();
            text.append("name");
            args.forEach(arg -> text.append(blank(random)).append(written(random, arg)));
            outline.append("name").append(args).append(':').append(line);
            if (depth < 3 && random.nextBoolean()) {
                outline.append('{')
                        .append(writeRandomBlock(random, text.append('{'), depth + 1))
                        .append('}');
                text.append('}');
            } else {
                text.append(';');
            }
        }
        return outline.toString();
    }

    private static String written(Random random, String word) {
        String quote =
                pick(random, word.matches("[a-z/.*~()=é][^ \t\n;{]*") ? List.of("", "'", "\"") : List.of("'", "\""));
        return quote + word.replace("\\", "\\\\").replace("'", "\\'").replace("\"", "\\\"") + quote;
    }

    private static String blank(Random random) {
        return pick(random, List.of(" ", "\t", "\n", " # a { comment \" ;\n"));
    }

    private static String randomText(Random random, String characters, int maxLength) {
        return random.ints(random.nextInt(maxLength), 0, characters.length())
                .mapToObj(index -> characters.substring(index, index + 1))
                .collect(Collectors.joining());
    }

    private static String pick(Random random, List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
