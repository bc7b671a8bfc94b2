package io.millrace.proxy.traffic.policy;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The counters and other state of the policies of one listener or route. What the next configuration asks for again
 * survives the reload.
 *
 * <p>Threading: the thread that applies a configuration.
 */
@NullMarked
public final class PolicyScope {

    private final Map<Object, Object> previous;
    private final Map<Object, Object> current = new LinkedHashMap<>();

    public PolicyScope() {
        this(Map.of());
    }

    private PolicyScope(Map<Object, Object> previous) {
        this.previous = previous;
    }

    /** The scope of the same listener or route in the next configuration. */
    public PolicyScope next() {
        return new PolicyScope(current);
    }

    /** The counter for a policy, named by its key, and an outcome. Both are ASCII words. */
    public PolicyCounter counter(String policy, String outcome) {
        return keep(List.of(policy, outcome), PolicyCounter.class, () -> new PolicyCounter(policy, outcome));
    }

    /** The state that the previous configuration kept under an equal key, or else new state. */
    public <T> T keep(Object key, Class<T> type, Supplier<T> create) {
        Object typed = List.of(type, key);
        Object kept = current.getOrDefault(typed, previous.get(typed));
        T state = kept == null ? create.get() : type.cast(kept);
        current.put(typed, state);
        return state;
    }

    public List<PolicyCounter> counters() {
        return current.isEmpty()
                ? List.of()
                : current.values().stream()
                        .filter(PolicyCounter.class::isInstance)
                        .map(PolicyCounter.class::cast)
                        .toList();
    }
}
