package io.millrace.proxy.feature.importer.keepalived;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.SourceFiles;
import io.millrace.proxy.feature.importer.core.Translation;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads keepalived.conf: one directive on each line, blocks in braces, includes and {@code $NAME=value} parameters. */
@NullMarked
final class KeepalivedParser {

    private static final Pattern DEFINITION = Pattern.compile("\\s*\\$(\\w+)=(.*)");
    private static final Pattern PARAMETER = Pattern.compile("\\$\\{(\\w+)}|\\$(\\w+)");
    private static final int MAX_LINE_LENGTH = 4096;

    /** The lines of these blocks are values, not directives. */
    private static final Pattern LISTS = Pattern.compile("virtual_(?:ipaddress.*|routes|rules|server_group)|track_.*"
            + "|static_.*|unicast_peer|notification_email|group|authentication");

    private record Token(String text, int line, boolean quoted) {
        boolean is(String symbol) {
            return !quoted && text.equals(symbol);
        }
    }

    private final Translation out;
    private final Map<String, String> parameters = new HashMap<>();

    KeepalivedParser(Translation out) {
        this.out = out;
    }

    List<Directive> parse(SourceFile file) throws ImportException {
        return new Blocks(file).read(null, 0, 0);
    }

    /** The directives of one file. Lines are read as they are needed, since an include may define parameters. */
    private final class Blocks {
        private final SourceFile file;
        private final String[] lines;
        private final Deque<Token> tokens = new ArrayDeque<>();
        private int nextLine;

        Blocks(SourceFile file) {
            this.file = file;
            this.lines = file.text().split("\n");
        }

        /** Reads to the brace that closes the block opened on line {@code opened}, or for 0 to the end of the file. */
        List<Directive> read(@Nullable String parent, int opened, int depth) throws ImportException {
            if (depth > Directive.MAX_DEPTH) {
                throw new ImportException(file, opened, "blocks are nested too deeply");
            }
            List<Directive> directives = new ArrayList<>();
            while (hasToken()) {
                Token first = tokens.remove();
                if (first.is("}") && opened > 0) {
                    return directives;
                }
                if (first.is("}") || first.is("{")) {
                    throw new ImportException(
                            file,
                            first.line(),
                            "unexpected " + first.text()
                                    + (file.text().contains("{{")
                                            ? "; if the file is a template, import its result"
                                            : ""));
                }
                List<String> args = new ArrayList<>();
                while (!tokens.isEmpty()
                        && !tokens.element().is("{")
                        && !tokens.element().is("}")) {
                    args.add(tokens.remove().text());
                }
                String name = first.text();
                if (name.matches("include[rmwba]?")) {
                    include(new Directive(file, first.line(), name, args, null), parent, depth, directives);
                    continue;
                }
                if (parent != null && LISTS.matcher(parent).matches()) {
                    args.add(0, name);
                    name = parent;
                }
                List<Directive> block = null;
                if (hasToken() && tokens.element().is("{")) {
                    block = read(name, tokens.remove().line(), depth + 1);
                }
                directives.add(new Directive(file, first.line(), name, args, block));
            }
            if (opened > 0) {
                throw new ImportException(file, opened, "this block is not closed");
            }
            return directives;
        }

        private void include(Directive include, @Nullable String parent, int depth, List<Directive> directives)
                throws ImportException {
            directives.add(include);
            out.translated(include);
            Path named;
            try {
                named = file.path().resolveSibling(include.arg(0));
            } catch (InvalidPathException e) {
                throw new ImportException(file, include.line(), "include names no valid path");
            }
            for (Path path : SourceFiles.isPattern(include.arg(0)) ? out.files().glob(named) : List.of(named)) {
                SourceFile included = out.files().readNamed(path);
                if (included == null) {
                    out.refused(include, "cannot read " + path + "; import on the machine that has the file");
                } else {
                    directives.addAll(
                            out.files().include(include, included, each -> new Blocks(each).read(parent, 0, depth)));
                }
            }
        }

        private boolean hasToken() throws ImportException {
            while (tokens.isEmpty() && nextLine < lines.length) {
                String line = expand(lines[nextLine++]);
                Matcher definition = DEFINITION.matcher(line);
                if (definition.matches()) {
                    parameters.put(definition.group(1), definition.group(2).strip());
                } else {
                    split(line);
                }
            }
            return !tokens.isEmpty();
        }

        private String expand(String line) throws ImportException {
            StringBuilder expanded = new StringBuilder();
            Matcher use = PARAMETER.matcher(line);
            while (expanded.length() <= MAX_LINE_LENGTH && use.find()) {
                String value = line.startsWith("=", use.end())
                        ? null
                        : parameters.get(use.group(use.group(1) == null ? 2 : 1));
                use.appendReplacement(expanded, Matcher.quoteReplacement(value == null ? use.group() : value));
            }
            if (use.appendTail(expanded).length() > MAX_LINE_LENGTH) {
                throw new ImportException(file, nextLine, "the line is longer than " + MAX_LINE_LENGTH + " characters");
            }
            return expanded.toString();
        }

        private void split(String line) throws ImportException {
            int at = 0;
            while (at < line.length() && "#!".indexOf(line.charAt(at)) < 0) {
                char first = line.charAt(at);
                int end = at + 1;
                if (first == '"') {
                    end = line.indexOf('"', end) + 1;
                    if (end == 0) {
                        throw new ImportException(file, nextLine, "the quotation mark is not closed");
                    }
                    tokens.add(new Token(line.substring(at + 1, end - 1), nextLine, true));
                } else if (!Character.isWhitespace(first)) {
                    // A password may contain braces, and no part of it must become a directive's name.
                    boolean isPassword = !tokens.isEmpty() && tokens.getLast().is("auth_pass");
                    end = !isPassword && "{}".indexOf(first) >= 0
                            ? end
                            : wordEnd(line, at, isPassword ? "#!" : "#!{}\"");
                    tokens.add(new Token(line.substring(at, end), nextLine, false));
                }
                at = end;
            }
        }
    }

    private static int wordEnd(String line, int start, String delimiters) {
        int end = start;
        while (end < line.length()
                && delimiters.indexOf(line.charAt(end)) < 0
                && !Character.isWhitespace(line.charAt(end))) {
            end = Math.max(end, line.startsWith("${", end) ? line.indexOf('}', end) : end) + 1;
        }
        return end;
    }
}
