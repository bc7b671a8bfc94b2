package io.millrace.proxy.feature.importer.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.SourceFiles;
import io.millrace.proxy.feature.importer.core.Translation;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class KeepalivedParserTest {

    private static List<Directive> parse(String text) throws ImportException {
        return new KeepalivedParser(new Translation(new SourceFiles(), Map.of()))
                .parse(new SourceFile(Path.of("k.conf"), text));
    }

    @Test
    void readsARandomTreeInAnyLayout() throws ImportException {
        Random random = new Random(36);
        for (int round = 0; round < 300; round++) {
            StringBuilder text = new StringBuilder();
            List<String> expected = new ArrayList<>();
            write(random, 0, text, expected);
            List<String> actual = new ArrayList<>();
            flatten(parse(text.toString()), 0, actual);
            assertThat(actual).as("%s", text).isEqualTo(expected);
        }
    }

    private static void write(Random random, int depth, StringBuilder text, List<String> expected) {
        for (int count = random.nextInt(4); count > 0; count--) {
            text.append(pick(random, "", "\n", "# a { \"\n", "  ! b }\n", "\t"));
            long line = text.chars().filter(character -> character == '\n').count() + 1;
            String name = pick(random, "state", "url", "TCP_CHECK");
            text.append(name);
            List<String> args = new ArrayList<>();
            for (int left = random.nextInt(3); left > 0; left--) {
                String arg = pick(random, "10.0.0.1/24", "eth0:1", "a b", "x#{", "}", "");
                args.add(arg);
                text.append(pick(random, " ", "\t ")).append(arg.matches("[^ #{}]+") ? arg : '"' + arg + '"');
            }
            expected.add(depth + " " + line + " " + name + args);
            if (depth < 3 && random.nextBoolean()) {
                text.append(pick(random, "{\n", " { ", "\n{\n", " # c\n{ "));
                write(random, depth + 1, text, expected);
                text.append('}');
            }
            text.append(pick(random, "\n", " # d\n", "!\n"));
        }
    }

    private static void flatten(List<Directive> directives, int depth, List<String> lines) {
        for (Directive each : directives) {
            lines.add(depth + " " + each.line() + " " + each.name() + each.args());
            flatten(each.children(), depth + 1, lines);
        }
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    @Test
    void randomTextIsTranslatedOrGetsAnErrorWithItsLine() {
        Random random = new Random(37);
        int translated = 0;
        for (int round = 0; round < 1000; round++) {
            String text = Stream.generate(() -> pick(
                            random,
                            "{",
                            "}",
                            "\n",
                            "\n",
                            " ",
                            "\"",
                            "$A=",
                            "${A}",
                            "#",
                            "vrrp_instance",
                            " 1 ",
                            "virtual_server ::1 80",
                            "real_server",
                            "priority"))
                    .limit(random.nextInt(10))
                    .collect(Collectors.joining());
            try {
                List<Directive> directives = parse(text);
                new KeepalivedDialect().translate(directives, new Translation(new SourceFiles(), Map.of()));
                translated++;
            } catch (ImportException e) {
                assertThat(e).hasMessageMatching("k\\.conf:[0-9]+: .+");
            }
        }
        assertThat(translated).isBetween(100, 900);
    }

    @Test
    void nestingAndParametersAreBounded() {
        assertThatThrownBy(() -> parse("a {\n".repeat(10_000))).hasMessageContaining("nested too deeply");
        assertThatThrownBy(() -> parse("$A=x\n" + "$A=${A}${A}\n".repeat(64))).hasMessageContaining("longer than");
    }
}
