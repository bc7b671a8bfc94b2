package io.millrace.proxy.feature.kubernetes.api;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Divides a limit between holders, within the shares of their namespaces. A holder keeps what it has, whatever the others
 * ask for. An eighth is a reserve, so that what serves can grow when nothing new fits. Threading: one thread at a time.
 */
@NullMarked
public final class Allowance {

    private static final class Holding {
        final String namespace;
        long regular;
        long ofReserve;
        boolean renewed;

        Holding(String namespace) {
            this.namespace = namespace;
        }
    }

    private final Map<Object, Holding> holdings = new HashMap<>();
    private final NamespaceQuota regular;
    private final NamespaceQuota reserve;
    private boolean freed;

    public Allowance(long total) {
        regular = new NamespaceQuota(total - total / 8);
        reserve = new NamespaceQuota(total / 8);
    }

    public boolean holds(Object holder) {
        return holdings.containsKey(holder);
    }

    /**
     * Sets the amount of a holder. Returns false, and changes nothing, if it does not fit.
     *
     * @param isGrowth whether a new holder belongs to something that already serves
     */
    public boolean resize(Object holder, String namespace, long amount, boolean isGrowth) {
        Holding known = holdings.get(holder);
        Holding holding = known == null ? new Holding(namespace) : known;
        if (!resize(holding, amount, isGrowth || known != null)) {
            return false;
        }
        holding.renewed = true;
        if (amount == 0) {
            holdings.remove(holder);
        } else if (known == null) {
            holdings.put(holder, holding);
        }
        return true;
    }

    /** Sets another amount above 0 for a known holder, without renewing it. Returns false if it does not fit. */
    public boolean adjust(Object holder, long amount) {
        Holding holding = holdings.get(holder);
        return holding != null && resize(holding, amount, true);
    }

    private boolean resize(Holding holding, long amount, boolean mayUseReserve) {
        long extra = amount - holding.regular;
        if (extra == 0 && holding.ofReserve == 0) {
            return true;
        }
        freed |= extra < holding.ofReserve;
        if (regular.take(holding.namespace, extra)) {
            reserve.take(holding.namespace, -holding.ofReserve);
            holding.regular = amount;
            holding.ofReserve = 0;
            return true;
        }
        if (mayUseReserve && reserve.take(holding.namespace, extra - holding.ofReserve)) {
            holding.ofReserve = extra;
            return true;
        }
        return false;
    }

    void release(Object holder) {
        resize(holder, "", 0, false);
    }

    /** Releases the holders whose amount was not set since the last call. Returns whether any room was freed since then. */
    public boolean sweep() {
        holdings.values().removeIf(holding -> {
            boolean renewed = holding.renewed;
            holding.renewed = false;
            return !renewed && resize(holding, 0, false);
        });
        boolean result = freed;
        freed = false;
        return result;
    }
}
