package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads files into sections, whose children are their lines. A directive's name holds all its leading keywords. */
@NullMarked
final class HaproxyParser {

    private static final Set<String> SECTIONS = Words.setOf("""
            global defaults frontend backend listen userlist peers resolvers mailers cache program http-errors ring
            log-forward log-profile fcgi-app crt-store traces acme""");

    /** Keywords that a second one follows. */
    private static final Set<String> FAMILIES = Words.setOf("""
            timeout option no stats http-request http-response http-after-response tcp-request tcp-response http-check
            tcp-check compression stick monitor external-check filter""");

    private static final Set<String> FAMILIES_OF_TWO = Set.of(
            "no option",
            "tcp-request connection",
            "tcp-request session",
            "tcp-request content",
            "tcp-response content");

    private final Translation out;
    private final Map<String, String> environment;
    private final List<Directive> sections = new ArrayList<>();
    private final List<Directive> lines = new ArrayList<>();
    private @Nullable Directive header;

    HaproxyParser(Translation out) {
        this.out = out;
        this.environment = new HashMap<>(out.environment());
    }

    /** The importer's environment with the changes that the files make. */
    Map<String, String> environment() {
        return environment;
    }

    List<Directive> parse(List<SourceFile> files) throws ImportException {
        for (SourceFile file : files) {
            ConditionalBlocks blocks = new ConditionalBlocks(environment);
            int number = 0;
            for (String text : file.text().split("\n", -1)) {
                HaproxyLexer lexer = new HaproxyLexer(file, ++number, text, environment);
                List<String> words = lexer.split();
                if (!words.isEmpty()) {
                    add(directive(file, number, words), blocks, lexer.expanded());
                }
            }
            if (!blocks.isClosed()) {
                throw new ImportException(file, number, ".if without .endif");
            }
        }
        endSection();
        return sections;
    }

    private void add(Directive line, ConditionalBlocks blocks, Set<String> variables) throws ImportException {
        if (ConditionalBlocks.KEYWORDS.contains(line.name())) {
            blocks.follow(line);
            if (line.name().equals(".if")) {
                out.differs(line, "evaluated now, for HAProxy 3.2 and this environment; other branches are left out");
            }
        } else if (blocks.skipping()) {
            if (blocks.dependsOnUnset() && couldGuard(line)) {
                out.refusedGuard(line, "an .if skips it while a variable is not set; check the environment");
            } else if (blocks.dependsOnBuild()
                    && couldGuard(line)
                    && !line.name().matches("bind|server")) {
                out.refusedGuard(line, "an .if skips it for HAProxy 3.2; keep only the branch that applies");
            }
        } else if (line.name().matches("\\.(diag|notice|warning)")) {
            out.ignored(line);
        } else if (line.name().equals(".alert")) {
            out.refusedGuard(line, "HAProxy would not start in this environment; set its variables and import again");
        } else if (SECTIONS.contains(line.name())) {
            endSection();
            header = line;
        } else if (header == null) {
            throw new ImportException(
                    line.file(), line.line(), "line outside a section (expected: global, defaults, frontend, ...)");
        } else {
            lines.add(line);
            if ((blocks.dependsOnUnset() || blocks.dependsOnBuild())
                    && line.name().matches("acl|.* (allow|accept)")) {
                out.refusedGuard(line, "its .if may not hold on the old machine; keep only the branch that applies");
            }
            if (!variables.isEmpty() && !KeywordOutcomes.isIgnored(line)) {
                out.differs(line, "the present value or the default of " + String.join(", ", variables) + " was used");
            }
            switch (line.name()) {
                case "setenv" -> environment.put(line.arg(0), line.arg(1));
                case "presetenv" -> environment.putIfAbsent(line.arg(0), line.arg(1));
                case "unsetenv" -> line.readAll().forEach(environment::remove);
                case "resetenv" -> environment.keySet().retainAll(line.readAll());
                default -> {}
            }
        }
    }

    private static boolean couldGuard(Directive line) {
        return !KeywordOutcomes.isIgnored(line)
                && !SECTIONS.contains(line.name())
                && !line.name().matches("\\..*|log.*|option \\w+log|stats socket|errorfile|compression .*");
    }

    private void endSection() {
        if (header != null) {
            sections.add(new Directive(header.file(), header.line(), header.name(), header.args(), lines));
        }
        lines.clear();
    }

    private static Directive directive(SourceFile file, int number, List<String> words) {
        List<String> args = new ArrayList<>(words);
        String name = args.remove(0);
        while ((FAMILIES.contains(name) || FAMILIES_OF_TWO.contains(name))
                && !args.isEmpty()
                && args.get(0).matches("[a-z][\\w.-]{0,40}(\\(.*)?")) {
            // The parentheses of set-var(txn.name) become the first argument.
            String[] keyword = args.remove(0).split("(?=\\()", 2);
            name += " " + keyword[0];
            args.addAll(0, List.of(keyword).subList(1, keyword.length));
        }
        return new Directive(file, number, name.matches("[\\w. -]{1,80}") ? name : "line", args, null);
    }
}
