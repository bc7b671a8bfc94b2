package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The policy {@code retries}. The exchange decides whether a request can be sent again at all. Immutable. */
@NullMarked
public final class Retries {

    private final int count;
    private final BitSet statuses = new BitSet();
    private final List<String> methods;
    private final @Nullable HeaderName ifHeader;
    private final PolicyCounter retried;
    private final PolicyCounter exhausted;

    public Retries(
            int count, List<Integer> statuses, List<String> methods, @Nullable String ifHeader, PolicyScope scope) {
        this.methods = methods;
        this.ifHeader = ifHeader == null ? null : HeaderName.of(ifHeader);
        this.count = count;
        statuses.forEach(this.statuses::set);
        this.retried = scope.counter("retries", "retried");
        this.exhausted = scope.counter("retries", "exhausted");
    }

    public int count() {
        return count;
    }

    /** Whether a request may run twice, by its method or because the route says so. */
    public boolean idempotent(RequestHead head) {
        int length = head.methodEnd() - head.methodStart();
        if (methods.isEmpty() || !methods.contains(new String(head.bytes(), head.methodStart(), length, ISO_8859_1))) {
            return head.method().idempotent();
        }
        if (ifHeader == null) {
            return true;
        }
        int field = head.find(ifHeader);
        return field >= 0 && head.valueEnd(field) > head.valueStart(field);
    }

    public boolean covers(int status) {
        return statuses.get(status);
    }

    /** Counts a retry, or one that the count or the pool's retry budget did not allow. */
    public void record(Request request, boolean allowed, int done) {
        request.record(allowed ? retried : exhausted, allowed ? null : done < count ? "budget" : "count");
    }
}
