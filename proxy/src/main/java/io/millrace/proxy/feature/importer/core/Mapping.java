package io.millrace.proxy.feature.importer.core;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A mapping of the generated file, with its keys in the order in which they were first put. A value is a String,
 * Integer, Long, Boolean, Duration, Mapping or a List of these. Comments do not count for equality.
 */
@NullMarked
public final class Mapping {

    private final Map<String, Object> entries = new LinkedHashMap<>();
    private final Set<String> comments = new LinkedHashSet<>();

    public static Mapping of(String key, @Nullable Object value) {
        return new Mapping().put(key, value);
    }

    /** The only item, or else the list: for keys that take one value or several. */
    public static Object oneOrList(Collection<?> items) {
        return items.size() == 1 ? items.iterator().next() : List.copyOf(items);
    }

    /** The reverse of {@link #oneOrList}; nothing for null. */
    static Stream<?> items(@Nullable Object value) {
        return value instanceof List<?> list ? list.stream() : Stream.ofNullable(value);
    }

    /** Sets a key; null removes it. */
    public Mapping put(String key, @Nullable Object value) {
        if (value == null) {
            entries.remove(key);
        } else {
            entries.put(key, value);
        }
        return this;
    }

    /** Takes over the keys and comments of another mapping. Their values are shared, not copied. */
    public Mapping putAll(Mapping other) {
        entries.putAll(other.entries);
        comments.addAll(other.comments);
        return this;
    }

    /** The mapping under a key, which is created if the key has none. */
    public Mapping child(String key) {
        if (entries.get(key) instanceof Mapping child) {
            return child;
        }
        Mapping child = new Mapping();
        entries.put(key, child);
        return child;
    }

    /** Appends an item to the list under a key. */
    public Mapping append(String key, Object item) {
        List<Object> items = new ArrayList<>(entries.get(key) instanceof List<?> list ? list : List.of());
        items.add(item);
        return put(key, items);
    }

    public @Nullable Object get(String key) {
        return entries.get(key);
    }

    /** This mapping, and those in its list under a key, such as a listener and its routes. */
    public Stream<Mapping> withParts(String key) {
        return Stream.concat(Stream.of(this), items(get(key)).map(Mapping.class::cast));
    }

    public boolean has(String key) {
        return entries.containsKey(key);
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    public Map<String, Object> entries() {
        return Collections.unmodifiableMap(entries);
    }

    /** Adds a comment above the first key. {@link Translation#differs} writes those about differences. */
    public Mapping comment(String text) {
        comments.add(text);
        return this;
    }

    Set<String> comments() {
        return comments;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Mapping mapping && entries.equals(mapping.entries);
    }

    @Override
    public int hashCode() {
        return entries.hashCode();
    }

    @Override
    public String toString() {
        return entries.toString();
    }
}
