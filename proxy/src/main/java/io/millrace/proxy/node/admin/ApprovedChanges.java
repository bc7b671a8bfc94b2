package io.millrace.proxy.node.admin;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The overrides that this node has found harmless and does not apply yet. Each later one is judged together with them,
 * so that two callers on different nodes cannot empty a pool between them.
 *
 * <p>Threading: any thread that may wait briefly. Limits: the last {@value #MAX_CHANGES}.
 */
@NullMarked
final class ApprovedChanges {

    private static final int MAX_CHANGES = 256;

    /** For a change whose node fails before it makes or withdraws it. */
    private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Approved(List<Scope> scopes, long atNanos) {}

    private final Steering steering;
    private final SequencedMap<Long, Approved> byWait = new LinkedHashMap<>();

    ApprovedChanges(Steering steering) {
        this.steering = steering;
    }

    /** Returns the harms of a change. One without any is remembered. */
    synchronized List<String> judge(long wait, List<Scope> scopes, AdminState state) {
        long nowNanos = NanoClock.now();
        byWait.values().removeIf(each -> nowNanos - each.atNanos() > KEEP_NANOS);
        List<Scope> all = Stream.concat(
                        scopes.stream(), byWait.values().stream().flatMap(each -> each.scopes().stream()))
                .distinct()
                .toList();
        String others = byWait.isEmpty() ? "" : ", counting a change that another caller is making";
        List<String> harms = steering.harmsOfSetting(all, state);
        if (harms.isEmpty()) {
            byWait.putLast(wait, new Approved(scopes, nowNanos));
        }
        if (byWait.size() > MAX_CHANGES) {
            byWait.pollFirstEntry();
        }
        return harms.stream().map(harm -> harm + others).toList();
    }

    /** The change applies here now, or will not be made. */
    synchronized void forget(long wait) {
        byWait.remove(wait);
    }
}
