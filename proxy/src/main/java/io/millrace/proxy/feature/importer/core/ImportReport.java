package io.millrace.proxy.feature.importer.core;

import io.millrace.proxy.config.foreign.Directive;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * What became of the directives of an import. It shows their names and places, never their arguments.
 *
 * @param findings the differences and refusals, in the order of the input
 * @param ignored the names of the ignored directives
 */
@NullMarked
public record ImportReport(
        List<Finding> findings, List<String> ignored, Map<Outcome, Integer> counts, boolean hasListeners) {

    /** The end of each finding about something that no translation has read. */
    public static final String NOT_READ = "check whether you need it, and find its equivalent in the manual";

    /** No release knows this key, so a file that has it fails {@code check}. */
    static final String UNRESOLVED_KEY = "unresolved-import";

    /**
     * A difference or a refusal.
     *
     * @param general whether a difference has no comment of its own in the file
     */
    public record Finding(Directive directive, Outcome outcome, String text, boolean general) {}

    public int count(Outcome outcome) {
        return counts.getOrDefault(outcome, 0);
    }

    public int refused() {
        return count(Outcome.REFUSED) + count(Outcome.REFUSED_GUARD);
    }

    /** The report for standard error. It starts with what needs action, and ends with the counts. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        section(
                lines,
                "Refused, and could guard access. The output fails `millrace check` until you delete its "
                        + UNRESOLVED_KEY + " key:",
                Outcome.REFUSED_GUARD);
        section(lines, "Refused:", Outcome.REFUSED);
        if (!hasListeners) {
            lines.add("The output has no listener. Import this together with the files that define what to serve.");
        }
        section(lines, "To do before you switch:", Outcome.NEEDS_ACTION);
        section(lines, "Translated with a difference:", Outcome.DIFFERENT);
        if (!ignored.isEmpty()) {
            lines.add("Ignored, because clients do not notice them: " + String.join(", ", ignored));
        }
        lines.add("What differs in every import is in the manual: docs/start/MIGRATING.md#what-always-differs");
        int total = counts.values().stream().mapToInt(Integer::intValue).sum();
        lines.add(total + (total == 1 ? " directive: " : " directives: ") + count(Outcome.TRANSLATED) + " translated, "
                + (count(Outcome.DIFFERENT) + count(Outcome.NEEDS_ACTION)) + " translated with a difference, "
                + count(Outcome.IGNORED) + " ignored, "
                + refused() + " refused");
        return lines;
    }

    /** The comments for the top of the file. */
    List<String> generalComments() {
        List<String> comments = new ArrayList<>(grouped(Finding::general, Translation::shortPlace));
        grouped(finding -> finding.outcome() == Outcome.REFUSED, Translation::shortPlace)
                .forEach(line -> comments.add("Refused: " + line));
        if (count(Outcome.REFUSED_GUARD) > 0) {
            comments.add("These directives were refused and could guard access. Resolve each, then delete the key.");
        }
        return comments;
    }

    List<String> guards() {
        return grouped(finding -> finding.outcome() == Outcome.REFUSED_GUARD, Translation::shortPlace);
    }

    private void section(List<String> lines, String title, Outcome outcome) {
        List<String> items = grouped(finding -> finding.outcome() == outcome, Directive::place);
        if (!items.isEmpty()) {
            lines.add(title);
            items.forEach(item -> lines.add("  " + item));
        }
    }

    /** One line for each name and text, which begins with all its places. */
    private List<String> grouped(Predicate<Finding> wanted, Function<Directive, String> place) {
        Map<String, Set<String>> places = new LinkedHashMap<>();
        for (Finding finding : findings) {
            if (wanted.test(finding)) {
                places.computeIfAbsent(finding.directive().name() + ": " + finding.text(), key -> new LinkedHashSet<>())
                        .add(place.apply(finding.directive()));
            }
        }
        return places.entrySet().stream()
                .map(entry -> joined(entry.getValue()) + " " + entry.getKey())
                .toList();
    }

    /** Such as "a.conf:3,9 b.conf:4". */
    private static String joined(Set<String> places) {
        StringBuilder joined = new StringBuilder();
        String previousFile = "";
        for (String place : places) {
            int colon = place.lastIndexOf(':');
            String file = place.substring(0, colon);
            joined.append(file.equals(previousFile) ? "," + place.substring(colon + 1) : " " + place);
            previousFile = file;
        }
        return joined.substring(1);
    }
}
