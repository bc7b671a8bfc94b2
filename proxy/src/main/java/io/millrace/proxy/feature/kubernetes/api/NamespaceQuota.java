package io.millrace.proxy.feature.kubernetes.api;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A limit that no namespace can use up: each gets at most half of what the others leave. Threading: one thread at a time. */
@NullMarked
public final class NamespaceQuota {

    private final Map<String, Long> used = new HashMap<>();
    private long free;

    public NamespaceQuota(long total) {
        free = total;
    }

    /** Returns false, and takes nothing, if the amount does not fit. A negative amount is given back. */
    public boolean take(String namespace, long amount) {
        if (!fits(namespace, amount)) {
            return false;
        }
        charge(namespace, amount);
        return true;
    }

    public boolean fits(String namespace, long amount) {
        return amount <= 0 || used.getOrDefault(namespace, 0L) + amount <= free - amount;
    }

    public boolean hasRoom(String namespace) {
        return fits(namespace, 1);
    }

    /** For an amount that is known only once it is spent. Ask {@link #hasRoom} before that. */
    public void charge(String namespace, long amount) {
        long own = used.getOrDefault(namespace, 0L) + amount;
        free -= amount;
        if (own == 0) {
            used.remove(namespace);
        } else {
            used.put(namespace, own);
        }
    }
}
