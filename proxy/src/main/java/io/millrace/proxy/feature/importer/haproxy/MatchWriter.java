package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Comparison;
import io.millrace.proxy.feature.importer.haproxy.Criterion.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Writes criteria as the {@code match} of a route. */
@NullMarked
final class MatchWriter {

    private static final int MAX_VALUES = 1000;
    private static final int MAX_HEADER_VALUES = 64;
    private static final int MAX_EXPRESSIONS = 16;

    /** Leaves room below the limit of the compiled size. */
    private static final int MAX_JOINED_REGEX = 600;

    private MatchWriter() {}

    /** Whether one key can hold all the values of a criterion. */
    static boolean fits(Criterion criterion) {
        List<String> values = criterion.values();
        if (criterion.comparison() == Comparison.REGEX) {
            return criterion.name().isEmpty()
                    ? values.size() <= MAX_EXPRESSIONS
                    : values.size() == 1 || String.join("|", values).length() <= MAX_JOINED_REGEX;
        }
        return criterion.subject() == Subject.SOURCE
                || values.size() <= (criterion.name().isEmpty() ? MAX_VALUES : MAX_HEADER_VALUES);
    }

    /** Whether one match can hold all the criteria. */
    static boolean fits(List<Criterion> criteria) {
        List<Criterion> positive =
                criteria.stream().filter(criterion -> !criterion.negated()).toList();
        return positive.stream()
                .allMatch(one ->
                        positive.stream().filter(other -> collide(one, other)).count() == 1);
    }

    private static boolean collide(Criterion one, Criterion other) {
        boolean sameHeader = isHeader(one) && isHeader(other) && one.name().equalsIgnoreCase(other.name());
        return (sameHeader || one.sameSubject(other))
                && (one.subject() != Subject.PATH
                        || one.comparison() == other.comparison()
                        || one.ignoreCase() != other.ignoreCase());
    }

    private static boolean isHeader(Criterion criterion) {
        return criterion.subject() == Subject.HEADER || criterion.subject() == Subject.HEADER_ITEM;
    }

    /** Whether the match has keys that only {@code route-order: file} allows, or a method, which is exact only there. */
    static boolean needsFileOrder(List<Criterion> criteria) {
        Mapping match = write(criteria);
        return Stream.of("path-prefix", "path-suffix", "ignore-case", "host-regex")
                        .anyMatch(match::has)
                || (match.has("path") && match.has("path-regex"))
                || criteria.stream().anyMatch(criterion -> criterion.subject() == Subject.METHOD);
    }

    static Mapping write(List<Criterion> criteria) {
        Mapping match = new Mapping();
        List<Mapping> excluded = new ArrayList<>();
        for (Criterion criterion : criteria) {
            if (criterion.negated()) {
                excluded.add(put(criterion, new Mapping()));
            } else {
                put(criterion, match);
            }
        }
        return match.put("not", excluded.isEmpty() ? null : Mapping.oneOrList(excluded));
    }

    private static Mapping put(Criterion criterion, Mapping match) {
        Object values = Mapping.oneOrList(criterion.values());
        Comparison comparison = criterion.comparison();
        switch (criterion.subject()) {
            case HOST -> match.put(comparison == Comparison.EQUALS ? "host" : "host-regex", values);
            case METHOD -> match.put("method", values);
            case SOURCE -> match.put("source", values);
            case HEADER, HEADER_ITEM -> match.child("headers").put(criterion.name(), valueMatch(criterion));
            case QUERY -> match.child("query").put(criterion.name(), valueMatch(criterion));
            case RAW -> match.child("raw").put(criterion.name(), valueMatch(criterion));
            case PATH -> {
                if (comparison == Comparison.EQUALS) {
                    match.put(
                            "path",
                            Mapping.oneOrList(criterion.values().stream()
                                    .map(path -> "=" + path)
                                    .toList()));
                } else {
                    match.put("path-" + Words.lower(comparison.name()), values);
                }
                match.put("ignore-case", criterion.ignoreCase() ? true : null);
            }
            case AUTHENTICATED, OVER_RATE, OVER_CONCURRENCY, OVER_CONNECTIONS, STATUS ->
                throw new IllegalArgumentException(criterion.subject().name());
        }
        return match;
    }

    private static Object valueMatch(Criterion criterion) {
        Object values = Mapping.oneOrList(criterion.values());
        Comparison comparison = criterion.comparison();
        if (comparison == Comparison.PRESENT) {
            return Mapping.of("present", true);
        }
        Mapping test = Mapping.of(
                        Words.lower(comparison.name()),
                        comparison == Comparison.REGEX ? Words.anyOf(criterion.values()) : values)
                .put("ignore-case", criterion.ignoreCase() ? true : null)
                .put("items", criterion.subject() == Subject.HEADER_ITEM ? true : null);
        return test.equals(Mapping.of("equals", values)) ? values : test;
    }
}
