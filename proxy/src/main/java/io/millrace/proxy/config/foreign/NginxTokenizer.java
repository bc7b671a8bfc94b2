package io.millrace.proxy.config.foreign;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Splits a file into the words of its statements, by nginx's rules for quotes, escapes and comments. */
@NullMarked
final class NginxTokenizer {

    /** What follows the words of a statement. */
    enum Ending {
        SEMICOLON,
        OPEN,
        CLOSE,
        END_OF_FILE
    }

    record Statement(int line, List<String> words, Ending ending) {}

    /** nginx's own limit. */
    private static final int MAX_WORD = 4096;

    private final SourceFile file;
    private final String text;
    private int at;
    private int line = 1;

    NginxTokenizer(SourceFile file, String text) {
        this.file = file;
        this.text = text;
    }

    Statement next() throws ImportException {
        List<String> words = new ArrayList<>();
        skipBlanks();
        int firstLine = line;
        for (; at < text.length() && ";{}".indexOf(text.charAt(at)) < 0; skipBlanks()) {
            words.add(word());
            if (words.get(words.size() - 1).length() > MAX_WORD) {
                throw new ImportException(
                        file, firstLine, "a word of more than " + MAX_WORD + " characters; is a quote missing?");
            }
        }
        Ending ending = at == text.length() ? Ending.END_OF_FILE : Ending.values()[";{}".indexOf(take())];
        boolean closes = ending == Ending.CLOSE || ending == Ending.END_OF_FILE;
        if (closes && !words.isEmpty()) {
            throw new ImportException(file, firstLine, "a directive does not end with ; or {");
        }
        if (ending == Ending.OPEN && words.isEmpty()) {
            throw new ImportException(file, line, "unexpected {; if this is a template, render it first");
        }
        return new Statement(firstLine, words, ending);
    }

    /** Skips the rest of a block of Lua code, whose strings and comments may hold braces. */
    void skipLua() throws ImportException {
        int firstLine = line;
        for (int depth = 1; depth > 0; ) {
            if (at == text.length()) {
                throw new ImportException(file, firstLine, "a block is not closed with }");
            }
            if (text.startsWith("[[", at) || text.startsWith("--[[", at)) {
                skipPast("]]");
            } else if (text.startsWith("[=[", at)) {
                skipPast("]=]");
            } else if (text.startsWith("--", at)) {
                skipPast("\n");
            } else if (isQuote(text.charAt(at))) {
                quoted();
            } else {
                char next = take();
                depth += next == '{' ? 1 : next == '}' ? -1 : 0;
            }
        }
    }

    private String word() throws ImportException {
        if (isQuote(text.charAt(at))) {
            String word = quoted();
            if (at < text.length() && !isBlank(text.charAt(at)) && ";{)".indexOf(text.charAt(at)) < 0) {
                throw new ImportException(file, line, "unexpected text after a closing quote");
            }
            return word;
        }
        StringBuilder word = new StringBuilder();
        while (at < text.length() && !isBlank(text.charAt(at)) && ";{".indexOf(text.charAt(at)) < 0) {
            if (text.startsWith("${", at)) {
                word.append(take());
            }
            append(word);
        }
        return word.toString();
    }

    private String quoted() throws ImportException {
        int firstLine = line;
        char quote = take();
        StringBuilder word = new StringBuilder();
        while (at < text.length() && text.charAt(at) != quote) {
            append(word);
        }
        if (at == text.length()) {
            throw new ImportException(file, firstLine, "a quote is not closed");
        }
        take();
        return word.toString();
    }

    /** Appends one character or escape. An unknown escape keeps its backslash, which expressions rely on. */
    private void append(StringBuilder word) {
        char next = take();
        if (next != '\\' || at == text.length()) {
            word.append(next);
            return;
        }
        char escaped = take();
        int known = "\"'\\trn".indexOf(escaped);
        word.append(known < 0 ? "\\" + escaped : String.valueOf("\"'\\\t\r\n".charAt(known)));
    }

    private void skipBlanks() {
        while (at < text.length() && (isBlank(text.charAt(at)) || text.charAt(at) == '#')) {
            if (take() == '#') {
                skipPast("\n");
            }
        }
    }

    private void skipPast(String end) {
        int found = text.indexOf(end, at);
        int stop = found < 0 ? text.length() : found + end.length();
        while (at < stop) {
            take();
        }
    }

    private char take() {
        char next = text.charAt(at++);
        line += next == '\n' ? 1 : 0;
        return next;
    }

    private static boolean isQuote(char character) {
        return character == '"' || character == '\'';
    }

    private static boolean isBlank(char character) {
        return character == ' ' || character == '\t' || character == '\r' || character == '\n';
    }
}
