package io.millrace.proxy.feature.kubernetes.api;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A limit that no namespace can use up: each gets at most 3/4 of what the others leave. Threading: one thread at a time. */
@NullMarked
public final class NamespaceQuota {

    private final Map<String, Long> used = new HashMap<>();
    private long free;

    public NamespaceQuota(long total) {
        free = total;
    }

    /** Returns false, and takes nothing, if the amount does not fit. A negative amount is given back. */
    public boolean take(String namespace, long amount) {
        long own = used.getOrDefault(namespace, 0L) + amount;
        if (amount > 0 && own > 3 * (free - amount)) {
            return false;
        }
        free -= amount;
        if (own == 0) {
            used.remove(namespace);
        } else {
            used.put(namespace, own);
        }
        return true;
    }
}
