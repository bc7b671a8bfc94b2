package io.millrace.proxy.traffic.policy;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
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

    // Most routes have no policy, so these are made on first use.
    private Map<Object, Object> current = Map.of();
    private List<BooleanSupplier> conditions = List.of();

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
        if (current.isEmpty()) {
            current = new LinkedHashMap<>();
        }
        current.put(typed, state);
        return state;
    }

    /**
     * Has a reload compile the policies again once a condition is false, although their settings are equal. A policy
     * needs that for whatever else it keeps and a reload can replace.
     */
    public void validWhile(BooleanSupplier condition) {
        conditions = Stream.concat(conditions.stream(), Stream.of(condition)).toList();
    }

    /** What the source gives now. The policies are valid while it gives the same object. */
    @SuppressWarnings("ReferenceEquality")
    public <T> T follow(Supplier<T> source) {
        T used = source.get();
        validWhile(() -> source.get() == used);
        return used;
    }

    public boolean hasConditions() {
        return !conditions.isEmpty();
    }

    /** Whether all conditions hold. Ask only if the settings are unchanged. */
    public boolean isCurrent() {
        return conditions.stream().allMatch(BooleanSupplier::getAsBoolean);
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
