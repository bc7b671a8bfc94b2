package io.millrace.proxy.config.schema;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The values of a section by key; what the file does not say is the key's default. */
public final class Values {
    public static final Values NONE = new Values(Map.of());

    /** Each name, followed by its {@link Located}. A section has few, and a large file has many sections. */
    private final Object[] entries;
    /** Defaults that follow another value of this section, by the name of their key. */
    private final Map<String, Object> defaults;
    /** The names of the sections that the file sets to {@code off}. They have no value, as if they were left out. */
    private final Set<String> switchedOff;

    private record Built(Object inputs, Object result) {}

    private volatile Built built;

    /** Null unless an equal result of the last reading is to replace the first that is built. */
    private SectionCache.Pass sharing;

    /** The values by the name of their key, each of its key's type, as {@link Section} makes sure. */
    public Values(Map<String, Located<?>> byName) {
        this(byName, Set.of());
    }

    public Values(Map<String, Located<?>> byName, Set<String> switchedOff) {
        this(byName, Map.of(), switchedOff);
    }

    private Values(Map<String, Located<?>> byName, Map<String, Object> defaults, Set<String> switchedOff) {
        this.entries = new Object[2 * byName.size()];
        int at = 0;
        for (Map.Entry<String, Located<?>> entry : byName.entrySet()) {
            entries[at++] = entry.getKey();
            entries[at++] = entry.getValue();
        }
        this.defaults = defaults;
        this.switchedOff = switchedOff;
    }

    private Located<?> named(String name) {
        for (int i = 0; i < entries.length; i += 2) {
            if (name.equals(entries[i])) {
                return (Located<?>) entries[i + 1];
            }
        }
        return null;
    }

    private Map<String, Located<?>> byName() {
        Map<String, Located<?>> byName = new HashMap<>();
        for (int i = 0; i < entries.length; i += 2) {
            byName.put((String) entries[i], (Located<?>) entries[i + 1]);
        }
        return byName;
    }

    /** The value or its default; null without either and for a value that was refused. */
    @SuppressWarnings("unchecked")
    public <T> T of(Key<T> key) {
        Located<T> located = located(key);
        return located == null ? (T) defaults.getOrDefault(key.name(), key.defaultValue()) : located.value();
    }

    /** The items of a list, none when there is no list. */
    public <T> List<Located<T>> items(Key<List<Located<T>>> key) {
        List<Located<T>> items = of(key);
        return items == null ? List.of() : items;
    }

    /** What the file says; null when it says nothing. */
    @SuppressWarnings("unchecked")
    public <T> Located<T> located(Key<T> key) {
        return (Located<T>) named(key.name());
    }

    /** What the file says at a path such as {@code udp.responses}; null when it says nothing. */
    public Located<?> at(String path) {
        int dot = path.indexOf('.');
        Located<?> first = named(dot < 0 ? path : path.substring(0, dot));
        if (first == null || dot < 0) {
            return first;
        }
        return first.value() instanceof Values section ? section.at(path.substring(dot + 1)) : null;
    }

    /** A copy in which {@code key} has {@code value}. */
    public <T> Values with(Key<T> key, Located<T> value) {
        Map<String, Located<?>> copy = byName();
        copy.put(key.name(), value);
        return new Values(copy, defaults, switchedOff);
    }

    /** These values, with those of {@code base} for the keys that they do not set. */
    public Values over(Values base) {
        Map<String, Located<?>> merged = base.byName();
        merged.keySet().removeAll(switchedOff);
        merged.putAll(byName());
        Map<String, Object> mergedDefaults = new HashMap<>(base.defaults);
        mergedDefaults.putAll(defaults);
        return new Values(merged, mergedDefaults, switchedOff);
    }

    /** A copy in which {@code key} is not set. */
    public Values without(Key<?> key) {
        Map<String, Located<?>> copy = byName();
        copy.remove(key.name());
        return new Values(copy, defaults, switchedOff);
    }

    /** A copy in which {@code key} has another default. */
    public <T> Values withDefault(Key<T> key, T value) {
        Map<String, Object> copy = new HashMap<>(defaults);
        copy.put(key.name(), value);
        return new Values(byName(), copy, switchedOff);
    }

    /** Whether the file sets a section to {@code off}, which matters where leaving it out would inherit another. */
    public boolean isOff(Key<?> key) {
        return switchedOff.contains(key.name());
    }

    /**
     * What {@code build} makes of these values, which is the same object for a {@linkplain Section#cached cached} section.
     *
     * @param inputs all else that the result depends on
     */
    public <T> T built(Class<T> type, Object inputs, Supplier<T> build) {
        Built known = built;
        if (known == null || !known.inputs().equals(inputs)) {
            known = new Built(inputs, sharing == null ? build.get() : sharing.shared(build.get()));
            sharing = null;
            built = known;
        }
        return type.cast(known.result());
    }

    void shareBuiltThrough(SectionCache.Pass cache) {
        sharing = cache;
    }

    /** Passes on the name of each key that the file sets, also to {@code off}, in any order. */
    public void forEachName(Consumer<String> action) {
        for (int i = 0; i < entries.length; i += 2) {
            action.accept((String) entries[i]);
        }
        switchedOff.forEach(action);
    }

    public boolean says(Key<?> key) {
        return named(key.name()) != null;
    }

    /** Whether the file sets no other keys than these, not even to {@code off}. */
    public boolean saysOnly(List<Key<?>> keys) {
        int said = 0;
        for (int i = 0; i < keys.size() && 2 * said < entries.length; i++) {
            said += says(keys.get(i)) ? 1 : 0;
        }
        return 2 * said == entries.length && switchedOff.isEmpty();
    }
}
