package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.SourceFile;
import io.millrace.proxy.config.schema.LookAlikes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Collects the outcomes of directives, and makes sure that none is left without. A directive counts as translated only
 * if all of it was read, in each section that inherits it.
 */
@NullMarked
final class Outcomes {

    private static final String UNKNOWN =
            "not known to the importer, or not expected here; find its equivalent in the manual, or delete it";

    private static final String LEFT_OUT = "; " + ImportReport.NOT_READ;

    private record Verdict(Outcome outcome, String text) {}

    private record Statement(Directive directive, String text) {}

    private final Map<Directive, Set<Verdict>> verdicts = new LinkedHashMap<>();
    private final Set<Statement> general = new HashSet<>();

    /** The directive of the file for each copy that a section inherits. */
    private final Map<Directive, Directive> originals = new HashMap<>();

    /** The directives and copies that must be read. */
    private final Set<Directive> expected = new LinkedHashSet<>();

    /** Those with a difference or a refusal that the report states. */
    private final Set<Directive> stated = new HashSet<>();

    /** The directives that deny, limit or keep users apart. */
    private final Set<Directive> guards = new HashSet<>();

    private final Map<SourceFile, List<String>> lines = new HashMap<>();

    void add(Directive directive, Outcome outcome, String text) {
        verdicts.computeIfAbsent(original(directive), key -> new LinkedHashSet<>())
                .add(new Verdict(outcome, text));
        if (!text.isEmpty()) {
            stated.add(directive);
        }
    }

    /** Names a character that looks like another, and so changes the directive unnoticed; "" if there is none. */
    private String damage(Directive directive) {
        String text = directive.text();
        if (text.contains("\ufffd")) {
            return "a byte that is not UTF-8 (expected: a file saved as UTF-8)";
        }
        // The parser gives a keyword that it cannot show the name "line".
        if (LookAlikes.in(text).isEmpty() && !directive.name().equals("line")) {
            return "";
        }
        List<String> all = lines.computeIfAbsent(
                directive.file(), file -> List.of(file.text().split("\n", -1)));
        return directive.line() > all.size() ? "" : LookAlikes.unquotedIn(all.get(directive.line() - 1));
    }

    void expect(Directive directive) {
        expected.add(directive);
    }

    void markGuard(Directive directive) {
        guards.add(directive);
    }

    Directive inherit(Directive directive) {
        Directive copy = new Directive(directive.file(), directive.line(), directive.name(), directive.args(), null);
        originals.put(copy, original(directive));
        if (expected.contains(directive)) {
            expected.add(copy);
        }
        return copy;
    }

    private Directive original(Directive directive) {
        return originals.getOrDefault(directive, directive);
    }

    /** Reports a directive that may have been read for other places, but not for this one. */
    void missed(Directive directive, String where) {
        if (expected.contains(directive)) {
            leftOut(directive, "it is left out " + where);
        }
    }

    private void reportUnread(Directive directive) {
        List<String> unread =
                directive.unreadPositions().stream().map(String::valueOf).toList();
        String where = originals.containsKey(directive) ? " in some places that inherit it" : "";
        if (unread.size() < directive.args().size()) {
            leftOut(
                    directive,
                    (unread.size() == 1 ? "argument " : "arguments ") + String.join(", ", unread)
                            + (unread.size() == 1 ? " is" : " are") + " left out" + where);
        } else if (!stated.contains(directive)) {
            leftOut(directive, "it is left out" + where);
        }
    }

    void leftOut(Directive directive, String what) {
        if (worst(original(directive)).compareTo(Outcome.REFUSED) >= 0) {
            return;
        }
        if (guards.contains(original(directive))) {
            add(directive, Outcome.REFUSED_GUARD, what + LEFT_OUT);
        } else {
            add(directive, Outcome.NEEDS_ACTION, what + LEFT_OUT);
            markGeneral(directive, what + LEFT_OUT);
        }
    }

    void markGeneral(Directive directive, String text) {
        general.add(new Statement(original(directive), text));
    }

    boolean has(Directive directive) {
        return verdicts.containsKey(directive);
    }

    ImportReport report(List<Directive> directives, boolean hasListeners) {
        expected.stream().filter(directive -> !directive.isFullyRead()).forEach(this::reportUnread);
        // A file that is included twice is parsed twice, but its directives are counted once.
        Map<List<Object>, Outcome> worst = new HashMap<>();
        Set<Directive> all = new LinkedHashSet<>();
        directives.forEach(directive -> complete(directive, null, all));
        all.addAll(verdicts.keySet());
        List<ImportReport.Finding> findings = new ArrayList<>();
        for (Directive directive : all) {
            for (Verdict verdict : verdicts.getOrDefault(directive, Set.of())) {
                worst.merge(
                        List.of(directive.place(), directive.name(), directive.args()),
                        verdict.outcome(),
                        (one, other) -> one.compareTo(other) > 0 ? one : other);
                if (!verdict.text().isEmpty()) {
                    boolean isGeneral = general.contains(new Statement(directive, verdict.text()));
                    findings.add(new ImportReport.Finding(directive, verdict.outcome(), verdict.text(), isGeneral));
                }
            }
        }
        Map<Outcome, Integer> counts = new EnumMap<>(Outcome.class);
        worst.values().forEach(outcome -> counts.merge(outcome, 1, Integer::sum));
        List<String> ignored = all.stream()
                .filter(directive -> worst(directive) == Outcome.IGNORED)
                .map(Directive::name)
                .distinct()
                .toList();
        return new ImportReport(findings, ignored, counts, hasListeners);
    }

    private void complete(Directive directive, @Nullable Outcome inherited, Set<Directive> all) {
        if (!all.add(directive)) {
            return;
        }
        boolean isIgnored = (has(directive) ? worst(directive) : inherited) == Outcome.IGNORED;
        String damage = isIgnored ? "" : damage(directive);
        if (!damage.isEmpty()) {
            // Other findings about the directive would only be its effects.
            verdicts.put(directive, new LinkedHashSet<>(Set.of(new Verdict(Outcome.REFUSED_GUARD, damage))));
        } else if (!has(directive)) {
            add(directive, inherited == null ? Outcome.REFUSED_GUARD : inherited, inherited == null ? UNKNOWN : "");
        }
        Outcome own = worst(directive);
        Outcome passedOn = switch (own) {
            case TRANSLATED, DIFFERENT, NEEDS_ACTION -> null;
            case IGNORED, REFUSED, REFUSED_GUARD -> own;
        };
        directive.children().forEach(child -> complete(child, passedOn, all));
    }

    private Outcome worst(Directive directive) {
        return verdicts.getOrDefault(directive, Set.of()).stream()
                .map(Verdict::outcome)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }
}
