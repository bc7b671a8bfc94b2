package io.millrace.proxy.feature.importer.haproxy;

import com.google.re2j.Pattern;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.value.RegexType;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * One test of a request that a route can make, or its negation. It holds if any of its values does.
 *
 * @param name of the header, query parameter or part of {@code raw}; otherwise empty
 */
@NullMarked
record Criterion(
        Subject subject, String name, Comparison comparison, List<String> values, boolean ignoreCase, boolean negated) {

    private static final int MAX_COMPARISONS = 100_000;

    /** The last five are not part of a route's match; the rules that test them become policies. */
    enum Subject {
        HOST,
        PATH,
        METHOD,
        HEADER,
        /** Each comma-separated item of a header. */
        HEADER_ITEM,
        QUERY,
        /** The whole target or query, as it was sent. */
        RAW,
        SOURCE,
        AUTHENTICATED,
        OVER_RATE,
        OVER_CONCURRENCY,
        OVER_CONNECTIONS,
        STATUS
    }

    enum Comparison {
        EQUALS,
        PREFIX,
        SUFFIX,
        CONTAINS,
        REGEX,
        PRESENT,
        NETWORK
    }

    static Criterion of(Subject subject, String name, Comparison comparison, List<String> values) {
        return new Criterion(subject, name, comparison, values, false, false);
    }

    /** Refuses an expression that Millrace would not accept. */
    static String checkedRegex(String regex) {
        try {
            RegexType.of("").parse().value(regex);
            return regex;
        } catch (Refused e) {
            throw new Untranslatable(
                    "the expression is too long or not RE2 (no lookaround, no backreferences); rewrite it");
        }
    }

    Criterion negate() {
        return new Criterion(subject, name, comparison, values, ignoreCase, !negated);
    }

    Criterion positive() {
        return negated ? negate() : this;
    }

    Criterion with(List<String> otherValues) {
        return new Criterion(subject, name, comparison, otherValues, ignoreCase, negated);
    }

    boolean isPolicy() {
        return subject.compareTo(Subject.AUTHENTICATED) >= 0;
    }

    boolean sameSubject(Criterion other) {
        return subject == other.subject
                && name.equalsIgnoreCase(other.name)
                && (subject != Subject.QUERY || name.equals(other.name));
    }

    /** Whether one of the values accepts this text, regardless of {@code negated}. */
    boolean accepts(String text) {
        return subject == Subject.HEADER_ITEM
                ? Stream.of(text.split(",", -1)).anyMatch(item -> accepts(item.strip(), ignoreCase))
                : accepts(text, ignoreCase);
    }

    private boolean accepts(String text, boolean anyCase) {
        String seen = anyCase ? Words.lower(text) : text;
        return comparison == Comparison.PRESENT
                || values.stream().anyMatch(written -> {
                    String value = anyCase ? Words.lower(written) : written;
                    return switch (comparison) {
                        case EQUALS, PRESENT -> seen.equals(value);
                        case PREFIX -> seen.startsWith(value);
                        case SUFFIX -> seen.endsWith(value);
                        case CONTAINS -> seen.contains(value);
                        case NETWORK -> SourceBlocks.contains(written, text);
                        case REGEX ->
                            Pattern.compile(written, anyCase ? Pattern.CASE_INSENSITIVE : 0)
                                    .matcher(text)
                                    .find();
                    };
                });
    }

    /** Whether every request that meets this criterion meets the other. False also stands for "not known". */
    boolean entails(Criterion other) {
        if (!sameSubject(other) || (long) values.size() * other.values.size() > MAX_COMPARISONS) {
            return equals(other);
        }
        if (negated) {
            return other.negated && other.isWithin(this);
        }
        return other.negated ? excludes(other) || other.excludes(this) : isWithin(other);
    }

    private boolean isWithin(Criterion other) {
        if (other.comparison == Comparison.PRESENT) {
            return true;
        }
        if (comparison == Comparison.PRESENT || (ignoreCase && !other.ignoreCase)) {
            return false;
        }
        if (comparison == Comparison.REGEX) {
            return other.comparison == Comparison.REGEX && other.values.containsAll(values);
        }
        return (comparison == Comparison.EQUALS || comparison == other.comparison)
                && values.stream().allMatch(other::accepts);
    }

    private boolean excludes(Criterion other) {
        // A request can have several values of a header or parameter.
        if (isPolicy() || !(name.isEmpty() || (subject == Subject.HEADER && name.equals("Host")))) {
            return false;
        }
        boolean anyCase = ignoreCase || other.ignoreCase;
        if (comparison == Comparison.EQUALS) {
            return (other.comparison != Comparison.REGEX || anyCase == other.ignoreCase)
                    && values.stream().noneMatch(value -> other.accepts(value, anyCase));
        }
        return comparison == other.comparison
                && Set.of(Comparison.PREFIX, Comparison.SUFFIX, Comparison.NETWORK)
                        .contains(comparison)
                && values.stream().noneMatch(value -> other.accepts(value, anyCase))
                && other.values.stream().noneMatch(value -> accepts(value, anyCase));
    }
}
