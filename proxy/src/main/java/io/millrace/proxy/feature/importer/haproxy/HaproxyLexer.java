package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Splits one line into words, with HAProxy's quotes, escapes and environment variables. */
@NullMarked
final class HaproxyLexer {

    /** Stands for the dollar sign of a variable without a value, to tell it from the text "${NAME}". */
    static final char UNSET = '\ue000';

    private static final int MAX_LINE_LENGTH = 65_536;
    private static final Pattern HEX_ESCAPE = Pattern.compile("\\\\x(\\p{XDigit}{2})");
    private static final Pattern VARIABLE =
            Pattern.compile("\\$(?:([A-Za-z_]\\w*)|\\{(\\.?[A-Za-z_]\\w*)(\\[\\*])?(?:-([^}]*))?})");

    /** HAProxy also expands variables without quotes in addresses. */
    private static final Set<String> WITH_ADDRESS = Set.of("bind", "server", "server-template", "nameserver", "log");

    private final SourceFile file;
    private final int number;
    private final String line;
    private final Map<String, String> environment;
    private final List<String> words = new ArrayList<>();
    private final StringBuilder word = new StringBuilder();
    private final Set<String> expanded = new LinkedHashSet<>();
    private boolean inWord;
    private int at;

    HaproxyLexer(SourceFile file, int number, String line, Map<String, String> environment) {
        this.file = file;
        this.number = number;
        this.line = line;
        this.environment = environment;
    }

    List<String> split() throws ImportException {
        char quote = 0;
        while (at < line.length() && (quote != 0 || line.charAt(at) != '#')) {
            char next = line.charAt(at);
            if (at > MAX_LINE_LENGTH || word.length() > MAX_LINE_LENGTH || words.size() > MAX_LINE_LENGTH) {
                throw new ImportException(file, number, "line longer than " + MAX_LINE_LENGTH + " characters");
            } else if (next == quote || (quote == 0 && (next == '"' || next == '\''))) {
                quote = quote == 0 ? next : 0;
                inWord = true;
                at++;
            } else if (quote == 0 && (next == ' ' || next == '\t' || next == '\r')) {
                endWord();
                at++;
            } else if (next == '\\' && quote != '\'') {
                escape(quote == '"');
            } else if (next != '$' || !(quote == '"' || (quote == 0 && inAddress())) || !variable()) {
                add(next, 1);
            }
        }
        if (quote != 0) {
            throw new ImportException(file, number, "unmatched quote");
        }
        endWord();
        return words;
    }

    /** The variables that were replaced by a value or a default. */
    Set<String> expanded() {
        return expanded;
    }

    private boolean inAddress() {
        return !words.isEmpty() && WITH_ADDRESS.contains(words.get(0));
    }

    private void escape(boolean quoted) {
        char next = at + 1 < line.length() ? line.charAt(at + 1) : 0;
        Matcher hex = HEX_ESCAPE.matcher(line).region(at, line.length());
        if (hex.lookingAt()) {
            add((char) Integer.parseInt(hex.group(1), 16), 4);
        } else if ("nrt".indexOf(next) >= 0) {
            add("\n\r\t".charAt("nrt".indexOf(next)), 2);
        } else if (" #\\'\"".indexOf(next) >= 0 || (quoted && next == '$')) {
            add(next, 2);
        } else {
            add('\\', 1);
        }
    }

    private boolean variable() {
        Matcher reference = VARIABLE.matcher(line).region(at, line.length());
        if (!reference.lookingAt()) {
            return false;
        }
        at = reference.end();
        inWord = true;
        String name = reference.group(reference.group(1) == null ? 2 : 1);
        String value = environment.getOrDefault(name, reference.group(4));
        if (value == null) {
            word.append(UNSET).append('{').append(name).append('}');
            return true;
        }
        expanded.add(name);
        String[] parts = reference.group(3) == null
                ? new String[] {value}
                : value.strip().split("\\s+", -1);
        for (int i = 0; i < parts.length; i++) {
            if (i > 0) {
                endWord();
            }
            word.append(parts[i]);
            inWord = true;
        }
        return true;
    }

    private void add(char character, int width) {
        word.append(character);
        inWord = true;
        at += width;
    }

    private void endWord() {
        if (inWord) {
            words.add(word.toString());
        }
        word.setLength(0);
        inWord = false;
    }
}
