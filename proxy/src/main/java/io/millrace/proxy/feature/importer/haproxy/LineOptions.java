package io.millrace.proxy.feature.importer.haproxy;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The options that follow the address of a bind or server line. It records which of them were read. */
@NullMarked
final class LineOptions {

    private final Map<String, String> values;
    private final Set<String> read = new HashSet<>();

    private LineOptions(Map<String, String> values) {
        this.values = values;
    }

    /**
     * The last value of each option; "" for a flag. "no-" before a flag turns it off.
     *
     * @param flags an expression for the options without a value
     * @param valued an expression for those with one
     */
    static LineOptions parse(List<String> words, String flags, String valued) {
        Map<String, String> options = new LinkedHashMap<>();
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            if (word.matches(valued) && i + 1 < words.size()) {
                options.put(word, words.get(++i));
            } else if (word.matches("(no-)?(" + flags + ")")) {
                options.remove(word.startsWith("no-") ? word.substring(3) : "no-" + word);
                options.put(word, "");
            } else {
                throw Untranslatable.keyword("option", word);
            }
        }
        return new LineOptions(options);
    }

    LineOptions with(String flag) {
        Map<String, String> more = new LinkedHashMap<>(values);
        more.put(flag, "");
        return new LineOptions(more);
    }

    @Nullable
    String get(String name) {
        read.add(name);
        return values.get(name);
    }

    String getOrDefault(String name, String otherwise) {
        return Objects.requireNonNullElse(get(name), otherwise);
    }

    /** The value of the first option, or else that of the second. */
    @Nullable
    String either(String first, String second) {
        String other = get(second);
        return has(first) ? get(first) : other;
    }

    boolean has(String name) {
        return get(name) != null;
    }

    /** Reads all options whose names match an expression, and returns whether there are any. */
    boolean hasAny(String names) {
        List<String> found =
                values.keySet().stream().filter(name -> name.matches(names)).toList();
        read.addAll(found);
        return !found.isEmpty();
    }

    /** Looks for an option without reading it. */
    boolean lists(String name) {
        return values.containsKey(name);
    }

    /** The options that were read, each as its name and value. */
    List<String> read() {
        return values.keySet().stream().filter(read::contains).map(this::text).toList();
    }

    /** The other options in that form, by their names. */
    Map<String, String> unread() {
        Map<String, String> unread = new LinkedHashMap<>();
        values.keySet().stream().filter(name -> !read.contains(name)).forEach(name -> unread.put(name, text(name)));
        return unread;
    }

    private String text(String name) {
        return name + " " + values.get(name);
    }

    /** A file name, below crt-base or ca-base if it is relative. */
    static String file(String name, String base) {
        String path =
                Words.expandable(base.isEmpty() || name.startsWith("/") ? name : base.replaceFirst("/?$", "/") + name);
        if (path.indexOf("${", 1) > 0 || path.startsWith("@")) {
            throw new Untranslatable("a file is named through a variable or a store; write its path");
        }
        return path;
    }
}
