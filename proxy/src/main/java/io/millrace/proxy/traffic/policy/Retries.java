package io.millrace.proxy.traffic.policy;

import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The policy {@code retries}. The exchange decides whether a request can be sent again at all. Immutable. */
@NullMarked
public final class Retries {

    private final int count;
    private final BitSet statuses = new BitSet();
    private final PolicyCounter retried;
    private final PolicyCounter exhausted;

    public Retries(int count, List<Integer> statuses, PolicyScope scope) {
        this.count = count;
        statuses.forEach(this.statuses::set);
        this.retried = scope.counter("retries", "retried");
        this.exhausted = scope.counter("retries", "exhausted");
    }

    public int count() {
        return count;
    }

    public boolean covers(int status) {
        return statuses.get(status);
    }

    /** Counts a retry, or one that the count or the pool's retry budget did not allow. */
    public void record(Request request, boolean allowed, int done) {
        request.record(allowed ? retried : exhausted, allowed ? null : done < count ? "budget" : "count");
    }
}
