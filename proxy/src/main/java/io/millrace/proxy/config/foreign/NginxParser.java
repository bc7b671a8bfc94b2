package io.millrace.proxy.config.foreign;

import io.millrace.proxy.config.foreign.NginxTokenizer.Ending;
import io.millrace.proxy.config.foreign.NginxTokenizer.Statement;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Builds the tree of directives of one file. The directives of an included file follow their {@code include}. */
@NullMarked
public final class NginxParser {

    /** The name of each line in a block of data. Its first word is an argument, because it may be a secret. */
    public static final String ENTRY = "entry";

    private static final Set<String> DATA_BLOCKS =
            Set.of("map", "geo", "types", "split_clients", "charset_map", "geoip2", "match");

    /** Reads the files that an {@code include} names. */
    public interface Includes {
        List<Directive> read(Directive include, boolean isData, int depth) throws ImportException;
    }

    private final Includes includes;

    private NginxParser(Includes includes) {
        this.includes = includes;
    }

    /** Parses the text of a file, which may be included in a block of data or at some depth. */
    public static List<Directive> parse(SourceFile file, String text, Includes includes, boolean isData, int depth)
            throws ImportException {
        return new NginxParser(includes).block(file, new NginxTokenizer(file, text), Ending.END_OF_FILE, isData, depth);
    }

    /** Parses untrusted text: it reads no file and no environment variable. Messages start with the name. */
    public static List<Directive> parseText(String name, String text) throws ImportException {
        return parse(new SourceFile(Path.of(name), text), text, (include, isData, depth) -> List.of(), false, 0);
    }

    private List<Directive> block(SourceFile file, NginxTokenizer tokens, Ending end, boolean isData, int depth)
            throws ImportException {
        List<Directive> directives = new ArrayList<>();
        for (Statement next = tokens.next(); next.ending() != end; next = tokens.next()) {
            if (next.ending() == Ending.CLOSE || next.ending() == Ending.END_OF_FILE) {
                String problem = end == Ending.CLOSE ? "a block is not closed with }" : "unexpected }";
                throw new ImportException(file, next.line(), problem);
            }
            if (next.words().isEmpty()) {
                continue;
            }
            Directive directive = directive(file, tokens, next, isData, depth);
            directives.add(directive);
            if (directive.name().equals("include")) {
                directives.addAll(includes.read(directive, isData, depth));
            }
        }
        return directives;
    }

    private Directive directive(SourceFile file, NginxTokenizer tokens, Statement statement, boolean isData, int depth)
            throws ImportException {
        List<String> words = statement.words();
        boolean isEntry = isData && !words.get(0).equals("include");
        String name = isEntry ? ENTRY : words.get(0);
        if (!name.matches("\\w{1,64}")) {
            throw new ImportException(
                    file, statement.line(), "not a directive; if this is a template, render it or set its variables");
        }
        List<Directive> children = null;
        if (statement.ending() == Ending.OPEN && name.endsWith("_by_lua_block")) {
            tokens.skipLua();
        } else if (statement.ending() == Ending.OPEN && depth == Directive.MAX_DEPTH) {
            throw new ImportException(file, statement.line(), "more than " + depth + " levels of blocks");
        } else if (statement.ending() == Ending.OPEN) {
            children = block(file, tokens, Ending.CLOSE, DATA_BLOCKS.contains(name), depth + 1);
        }
        return new Directive(file, statement.line(), name, words.subList(isEntry ? 0 : 1, words.size()), children);
    }
}
