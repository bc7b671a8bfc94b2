package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The combined effect of header rules, by the header's name in lower case. A final * makes a name a prefix. */
@NullMarked
record HeaderChanges(Map<String, Change> byName) {

    static final HeaderChanges NONE = new HeaderChanges(Map.of());

    /** Whether the received values are removed, and the templates of those that follow them. */
    record Change(String name, boolean removes, List<String> values) {}

    HeaderChanges remove(String name) {
        Map<String, Change> changed = new LinkedHashMap<>(byName);
        changed.keySet().removeIf(other -> covers(Words.lower(name), other));
        changed.put(Words.lower(name), new Change(name, true, List.of()));
        return new HeaderChanges(changed);
    }

    HeaderChanges add(String name, String value) {
        Change before = of(name);
        List<String> values = new ArrayList<>(before.values());
        values.add(value);
        Map<String, Change> changed = new LinkedHashMap<>(byName);
        changed.put(Words.lower(name), new Change(name, before.removes(), values));
        return new HeaderChanges(changed);
    }

    /** For a header that Millrace sends itself: other values replace its own, and these need no change. */
    HeaderChanges withoutDefault(String name, List<String> defaults) {
        List<String> values = of(name).values();
        if (values.isEmpty()) {
            return this;
        }
        Map<String, Change> changed = new LinkedHashMap<>(byName);
        changed.put(Words.lower(name), new Change(name, true, values));
        if (defaults.containsAll(values)) {
            changed.remove(Words.lower(name));
        }
        return new HeaderChanges(changed);
    }

    Change of(String name) {
        String key = Words.lower(name);
        Change own = byName.get(key);
        return own != null
                ? own
                : new Change(name, byName.keySet().stream().anyMatch(other -> covers(other, key)), List.of());
    }

    Mapping write() {
        List<String> removed = new ArrayList<>();
        Mapping written = new Mapping();
        for (Change change : byName.values()) {
            if (change.values().isEmpty()) {
                removed.add(change.name());
            } else {
                written.child(change.removes() ? "set" : "add").put(change.name(), String.join(", ", change.values()));
            }
        }
        return Mapping.of("remove", removed.isEmpty() ? null : removed).putAll(written);
    }

    private static boolean covers(String prefix, String name) {
        return prefix.endsWith("*") && name.startsWith(prefix.substring(0, prefix.length() - 1));
    }
}
