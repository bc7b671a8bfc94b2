package io.millrace.proxy.feature.policy.headers;

import com.google.re2j.Pattern;
import io.millrace.healthcheck.probe.Probe.StatusRange;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.value.LogField;
import io.millrace.proxy.config.value.LogPart;
import io.millrace.proxy.config.value.ValueTemplate;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The header edits of a listener or route in one direction.
 *
 * @param key {@code request-headers} or {@code response-headers}
 * @param edits in the order in which they apply: remove, replace, set, default and add of each mapping in turn
 */
@NullMarked
record HeaderEditsConfig(String key, List<Edit> edits) implements PolicyConfig {

    public static final String REQUEST = "request-headers";
    public static final String RESPONSE = "response-headers";

    /** What an edit does. */
    public enum Operation {
        REMOVE,
        REPLACE,
        SET,
        DEFAULT,
        ADD
    }

    /**
     * One edit. The name of a removal may end in {@code *}, and its value is empty.
     *
     * @param statuses of the responses that it applies to; empty for all
     * @param names for a removal by regular expression, whose text is then the name
     */
    public record Edit(
            Operation operation,
            String name,
            ValueTemplate value,
            List<StatusRange> statuses,
            @Nullable Pattern names,
            List<Replacement> replacements) {

        Edit(Operation operation, String name, ValueTemplate value, List<StatusRange> statuses) {
            this(operation, name, value, statuses, null, List.of());
        }

        Stream<ValueTemplate> templates() {
            return Stream.concat(
                    Stream.of(value),
                    replacements.stream().flatMap(rule -> rule.to().stream()).map(Replacement.Piece::text));
        }

        boolean readsHeaders() {
            return operation == Operation.REPLACE
                    || value.usesBackendHeaders()
                    || value.parts().stream().anyMatch(LogPart.RequestField.class::isInstance);
        }

        boolean usesLogin(Predicate<String> filled) {
            return templates().flatMap(text -> text.parts().stream()).anyMatch(part -> isOfLogin(part, filled));
        }

        private static boolean isOfLogin(LogPart part, Predicate<String> filled) {
            if (part instanceof LogPart.Known known) {
                return known.field() == LogField.USER || known.field() == LogField.CLIENT_NAME;
            } else if (part instanceof LogPart.RequestField header) {
                return filled.test(header.name().toLowerCase(Locale.ROOT));
            } else if (part instanceof LogPart.BackendHeader header) {
                return filled.test(header.name().toLowerCase(Locale.ROOT));
            }
            return part instanceof LogPart.Claim;
        }

        /** Whether its value is just the client's header of the same name. */
        boolean passesOn() {
            return value.parts().size() == 1
                    && value.parts().get(0) instanceof LogPart.RequestField header
                    && header.name().equalsIgnoreCase(name);
        }

        boolean withholds(String header) {
            if (names != null) {
                return names.matcher(header).find();
            }
            return operation != Operation.ADD
                    && operation != Operation.DEFAULT
                    && (name.endsWith("*")
                            ? name.regionMatches(true, 0, header, 0, name.length() - 1)
                            : name.equalsIgnoreCase(header));
        }

        /** Without the value, which may be a credential. */
        @Override
        public String toString() {
            String condition = statuses.stream()
                    .map(range -> range.first() + (range.first() == range.last() ? "" : "-" + range.last()))
                    .collect(Collectors.joining(" or "));
            return operation.name().toLowerCase(Locale.ROOT) + " " + name
                    + (statuses.isEmpty() ? "" : " if status " + condition);
        }
    }

    HeaderEditsConfig {
        edits = List.copyOf(edits);
    }

    boolean usesBackendHeaders() {
        return edits.stream().flatMap(Edit::templates).anyMatch(ValueTemplate::usesBackendHeaders);
    }

    @Override
    public boolean withholds(String header) {
        return key.equals(REQUEST) && edits.stream().anyMatch(edit -> edit.withholds(header));
    }

    @Override
    public List<String> loginHeaders(Predicate<String> filled) {
        return edits.stream()
                .filter(edit -> key.equals(REQUEST) && edit.usesLogin(filled))
                .map(Edit::name)
                .toList();
    }

    @Override
    public String requestEdits() {
        return key.equals(REQUEST)
                ? edits.stream()
                        .map(edit -> edit + " " + edit.value().text()
                                + (edit.replacements().isEmpty() ? "" : edit.replacements()))
                        .collect(Collectors.joining("\n"))
                : "";
    }

    @Override
    public List<String> derivedRequestHeaders() {
        return edits.stream()
                .filter(edit -> key.equals(REQUEST) && edit.readsHeaders())
                .map(Edit::name)
                .toList();
    }

    @Override
    public String sample() {
        return key + ": { remove: [ X-Sample ], set: { X-Set: sample }, add: { X-Client: '%{client}' } }";
    }

    @Override
    public String describe() {
        return key + ": " + edits.stream().map(Edit::toString).collect(Collectors.joining(", "));
    }
}
