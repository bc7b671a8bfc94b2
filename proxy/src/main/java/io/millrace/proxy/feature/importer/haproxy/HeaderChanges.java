package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The combined effect of header rules.
 *
 * @param patterns edits of the received headers by regular expression, which apply first
 * @param byName by the header's name in lower case. A final * makes a name a prefix
 */
@NullMarked
record HeaderChanges(List<ByPattern> patterns, Map<String, Change> byName) {

    static final HeaderChanges NONE = new HeaderChanges(List.of(), Map.of());

    /** Whether the received values are removed, and the templates of those that follow them. */
    record Change(String name, boolean removes, List<String> values) {}

    /** A replacement in the header's value; without a name, the removal of the headers whose name matches. */
    record ByPattern(@Nullable String name, String regex, String to) {

        boolean removes(String header) {
            return name == null
                    && com.google.re2j.Pattern.compile("(?i)" + regex)
                            .matcher(header)
                            .find();
        }

        Mapping write() {
            return name == null
                    ? Mapping.of("remove-regex", List.of(regex))
                    : Mapping.of(
                            "replace",
                            List.of(Mapping.of("name", name).put("regex", regex).put("to", to)));
        }
    }

    HeaderChanges with(ByPattern edit) {
        String name = edit.name();
        if (name != null && !pending(name).values().isEmpty()) {
            throw new Untranslatable("an earlier rule writes this header; combine the two");
        }
        Map<String, Change> changed = new LinkedHashMap<>(byName);
        changed.keySet().removeIf(other -> !other.endsWith("*") && edit.removes(other));
        return new HeaderChanges(
                Stream.concat(patterns.stream(), Stream.of(edit)).toList(), changed);
    }

    HeaderChanges remove(String name) {
        Map<String, Change> changed = new LinkedHashMap<>(byName);
        changed.keySet().removeIf(other -> covers(Words.lower(name), other));
        changed.put(Words.lower(name), new Change(name, true, List.of()));
        return new HeaderChanges(patterns, changed);
    }

    HeaderChanges add(String name, String value) {
        Change before = pending(name);
        List<String> values = new ArrayList<>(before.values());
        values.add(value);
        Map<String, Change> changed = new LinkedHashMap<>(byName);
        changed.put(Words.lower(name), new Change(name, before.removes(), values));
        return new HeaderChanges(patterns, changed);
    }

    /** For a header that Millrace sends itself: other values replace its own, and these need no change. */
    HeaderChanges withoutDefault(String name, List<String> defaults) {
        List<String> values = pending(name).values();
        if (values.isEmpty()) {
            return this;
        }
        Map<String, Change> changed = new LinkedHashMap<>(byName);
        changed.put(Words.lower(name), new Change(name, true, values));
        if (defaults.containsAll(values)) {
            changed.remove(Words.lower(name));
        }
        return new HeaderChanges(patterns, changed);
    }

    /** The change, for a rule that depends on the header's value. */
    Change of(String name) {
        Change change = pending(name);
        if (!change.removes() && patterns.stream().anyMatch(edit -> name.equalsIgnoreCase(edit.name()))) {
            throw new Untranslatable(
                    "it needs a header that an earlier rule edited by pattern; use the request itself");
        }
        return change;
    }

    /** The change without replacements. */
    Change pending(String name) {
        String key = Words.lower(name);
        Change own = byName.get(key);
        return own != null
                ? own
                : new Change(
                        name,
                        byName.keySet().stream().anyMatch(other -> covers(other, key))
                                || patterns.stream().anyMatch(edit -> edit.removes(key)),
                        List.of());
    }

    /** The mappings that apply in turn. */
    List<Mapping> write() {
        List<String> removed = new ArrayList<>();
        Mapping written = new Mapping();
        for (Change change : byName.values()) {
            if (change.values().isEmpty()) {
                removed.add(change.name());
            } else {
                written.child(change.removes() ? "set" : "add").put(change.name(), String.join(", ", change.values()));
            }
        }
        Mapping last = Mapping.of("remove", removed.isEmpty() ? null : removed).putAll(written);
        return Stream.concat(patterns.stream().map(ByPattern::write), Stream.of(last))
                .filter(step -> !step.isEmpty())
                .toList();
    }

    private static boolean covers(String prefix, String name) {
        return prefix.endsWith("*") && name.startsWith(prefix.substring(0, prefix.length() - 1));
    }
}
