package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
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

/** Collects the outcomes of directives, and makes sure that none is left without. */
@NullMarked
final class Outcomes {

    private static final String UNKNOWN =
            "not known to the importer, or not expected here; find its equivalent in the manual, or delete it";

    private record Verdict(Outcome outcome, String text) {}

    private record Statement(Directive directive, String text) {}

    private final Map<Directive, Set<Verdict>> verdicts = new LinkedHashMap<>();
    private final Set<Statement> general = new HashSet<>();

    void add(Directive directive, Outcome outcome, String text) {
        verdicts.computeIfAbsent(directive, key -> new LinkedHashSet<>()).add(new Verdict(outcome, text));
    }

    void markGeneral(Directive directive, String text) {
        general.add(new Statement(directive, text));
    }

    boolean has(Directive directive) {
        return verdicts.containsKey(directive);
    }

    ImportReport report(List<Directive> directives, boolean hasListeners) {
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
        if (!has(directive)) {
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
