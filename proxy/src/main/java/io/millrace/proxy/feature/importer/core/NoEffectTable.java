package io.millrace.proxy.feature.importer.core;

import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * A list of directives that may go unread, because they have no effect in the source either. Each row has expressions
 * for a directive's name, or for its name and arguments, then " : " and the facts that it needs to have an effect.
 * The fact "never" does not hold anywhere. A directive without a row always has an effect.
 */
@NullMarked
public final class NoEffectTable {

    private record Row(Pattern directives, List<String> needs) {}

    private final List<Row> rows;

    /** Expressions and facts are separated by commas. A row that starts with # is a comment. */
    public NoEffectTable(String table) {
        rows = table.lines()
                .filter(row -> !row.startsWith("#"))
                .map(row -> row.split(" : ", 2))
                .map(columns -> new Row(
                        Pattern.compile(columns[0].strip().replaceAll(",\\s+", "|"), Pattern.DOTALL),
                        List.of(columns[1].split(", ", -1))))
                .toList();
    }

    /** Whether a directive or option lacks a fact that it needs. {@code text} is its name with its arguments. */
    public boolean excuses(String name, String text, Predicate<String> holds) {
        return rows.stream()
                .filter(row -> row.directives.matcher(name).matches()
                        || row.directives.matcher(text).matches())
                .flatMap(row -> row.needs.stream())
                .anyMatch(fact -> fact.equals("never") || !holds.test(fact));
    }
}
