package io.millrace.proxy.node.reload;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The differences between two configuration files, given as maps, lists and scalars whose secrets print as a mask. Pure. */
@NullMarked
final class ConfigDiff {
    private static final int MAX_VALUE = 200;

    private final List<String> lines = new ArrayList<>();

    private ConfigDiff() {}

    /** Lines that start with + for added, - for removed and ~ for changed. */
    static List<String> between(Map<String, Object> before, Map<String, Object> after) {
        ConfigDiff diff = new ConfigDiff();
        diff.compareMaps("", before, after, ".%s");
        return diff.lines;
    }

    private void compare(String path, Object before, Object after) {
        if (before instanceof Map<?, ?> one && after instanceof Map<?, ?> other) {
            compareMaps(path, one, other, ".%s");
        } else if (before instanceof List<?> one && after instanceof List<?> other) {
            compareLists(path, one, other);
        } else if (!Objects.equals(before, after)) {
            add("~", path, text(before) + " -> " + text(after));
        }
    }

    private void compareMaps(String path, Map<?, ?> before, Map<?, ?> after, String step) {
        before.forEach((key, value) -> {
            Object next = after.get(key);
            if (next == null) {
                add("-", path + step.formatted(key), text(value));
            } else if (!next.equals(value)) {
                compare(path + step.formatted(key), value, next);
            }
        });
        after.forEach((key, value) -> {
            if (!before.containsKey(key)) {
                add("+", path + step.formatted(key), text(value));
            }
        });
    }

    private void compareLists(String path, List<?> before, List<?> after) {
        Map<Object, Object> namedBefore = byName(before);
        Map<Object, Object> namedAfter = byName(after);
        if (namedBefore.size() == before.size() && namedAfter.size() == after.size()) {
            compareMaps(path, namedBefore, namedAfter, "[%s]");
            compareOrder(path, namedBefore.keySet(), namedAfter.keySet());
            return;
        }
        Set<Object> itemsBefore = new LinkedHashSet<>(before);
        Set<Object> itemsAfter = new LinkedHashSet<>(after);
        before.stream().filter(item -> !itemsAfter.contains(item)).forEach(item -> add("-", path, text(item)));
        after.stream().filter(item -> !itemsBefore.contains(item)).forEach(item -> add("+", path, text(item)));
        if (itemsBefore.equals(itemsAfter) && before.size() != after.size()) {
            add("~", path, text(before) + " -> " + text(after));
        }
        compareOrder(path, itemsBefore, itemsAfter);
    }

    private void compareOrder(String path, Set<Object> before, Set<Object> after) {
        List<Object> kept = before.stream().filter(after::contains).toList();
        if (!kept.equals(after.stream().filter(before::contains).toList())) {
            add("~", path, "the order has changed");
        }
    }

    private static Map<Object, Object> byName(List<?> items) {
        Map<Object, Object> named = new LinkedHashMap<>();
        for (Object item : items) {
            if (item instanceof Map<?, ?> map && map.get("name") != null) {
                named.put(map.get("name"), item);
            }
        }
        return named;
    }

    private void add(String sign, String path, String text) {
        lines.add(sign + " " + path.substring(1) + ": " + text);
    }

    /** In YAML's flow style. */
    private static String text(Object value) {
        String text = String.valueOf(value);
        if (value instanceof Map<?, ?> map) {
            text = map.entrySet().stream()
                    .map(entry -> entry.getKey() + ": " + text(entry.getValue()))
                    .collect(Collectors.joining(", ", "{", "}"));
        } else if (value instanceof List<?> list) {
            text = list.stream().map(ConfigDiff::text).collect(Collectors.joining(", ", "[", "]"));
        }
        return text.length() > MAX_VALUE ? text.substring(0, MAX_VALUE) + "..." : text;
    }
}
