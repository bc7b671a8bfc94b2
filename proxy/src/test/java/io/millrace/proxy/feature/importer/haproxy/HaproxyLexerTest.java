package io.millrace.proxy.feature.importer.haproxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class HaproxyLexerTest {

    private static final SourceFile FILE = new SourceFile(Path.of("haproxy.cfg"), "");
    private static final String ALPHABET = "ab1 \t#\\'\"${}[]*-xn%";
    private static final Map<String, String> ENVIRONMENT = Map.of("A", "one two", "EMPTY", "");

    @Test
    void readsBackAnyWordsInAnyMixOfQuotes() throws Exception {
        for (int seed = 0; seed < 2000; seed++) {
            Random random = new Random(seed);
            List<String> words = new ArrayList<>();
            StringBuilder line = new StringBuilder();
            for (int count = random.nextInt(5); count > 0; count--) {
                String word = text(random, 1 + random.nextInt(6));
                words.add(word);
                word.chars().forEach(character -> line.append(written((char) character, random)));
                line.append(random.nextBoolean() ? " " : "\t ");
            }
            line.append(random.nextBoolean() ? "#" + text(random, 5) : "");
            assertThat(split(line.toString())).as("seed %d: %s", seed, line).isEqualTo(words);
        }
    }

    @Test
    void splitsAnyLineOrReportsAnUnmatchedQuote() {
        for (int seed = 0; seed < 5000; seed++) {
            String line = text(new Random(seed), 20);
            try {
                assertThat(String.join("", split(line)).length())
                        .as("seed %d", seed)
                        .isLessThan(2 * line.length());
            } catch (ImportException e) {
                assertThat(e).as("seed %d", seed).hasMessage("haproxy.cfg:7: unmatched quote");
            }
        }
    }

    @Test
    void expandsVariablesInDoubleQuotesAndInAddresses() throws Exception {
        assertThat(split("x \"$A\" '$A' $A \"\\$A\" \"${A[*]}\" \"${B-b}\" \"${EMPTY-e}\" \"a$\""))
                .containsExactly("x", "one two", "$A", "$A", "$A", "one", "two", "b", "", "a$");
        assertThat(split("bind :${B-80} $B")).containsExactly("bind", ":80", HaproxyLexer.UNSET + "{B}");
    }

    @Test
    void keepsTheBackslashOfAnUnknownEscape() throws Exception {
        assertThat(split("\\.php$ \\1\\ /\\2")).containsExactly("\\.php$", "\\1 /\\2");
    }

    @Test
    void refusesAHugeLine() {
        assertThatThrownBy(() -> split("a".repeat(100_000))).hasMessageContaining("line longer than");
    }

    private static String written(char character, Random random) {
        return switch (random.nextInt(4)) {
            case 0 -> "\\x%02x".formatted((int) character);
            case 1 -> character == '\'' ? "\\'" : "'" + character + "'";
            case 2 -> "\"" + ("\\\"$".indexOf(character) < 0 ? "" : "\\") + character + "\"";
            default -> character == '\t' ? "\\t" : (" #\\'\"".indexOf(character) < 0 ? "" : "\\") + character;
        };
    }

    private static String text(Random random, int length) {
        StringBuilder text = new StringBuilder();
        random.ints(length, 0, ALPHABET.length()).forEach(index -> text.append(ALPHABET.charAt(index)));
        return text.toString();
    }

    private static List<String> split(String line) throws ImportException {
        return new HaproxyLexer(FILE, 7, line, ENVIRONMENT).split();
    }
}
